// Components that several screens use.
import { html, nothing } from './lit-html.js';
import { link } from './format.js';
import { has, hasMajority, mayChange, state } from './state.js';
import { say } from './dialog.js';

const TONES = {
    ok: 'healthy',
    busy: 'busy',
    later: 'needs attention later',
    now: 'needs attention now',
    off: 'no answer',
};
const SHAPES = { later: 'needs', now: 'needs' };

/** @param isAlone whether the icon has no text beside it, and therefore needs a label */
export const icon = (name, isAlone = false) =>
    html`<svg
        class="i ${name}"
        role=${isAlone ? 'img' : nothing}
        aria-label=${isAlone ? TONES[name] : nothing}
        aria-hidden=${isAlone ? nothing : 'true'}
    >
        <use href="#i-${SHAPES[name] ?? name}"></use>
    </svg>`;

/** Isolates a name, so that right-to-left text does not reorder the words around it. */
export const name = text => html`<bdi>${text}</bdi>`;

/** Loads a style sheet that only some screens need. */
export const loadStyle = href =>
    new Promise(loaded => {
        const sheet = Object.assign(document.createElement('link'), { rel: 'stylesheet', href });
        document.head.append(Object.assign(sheet, { onload: loaded, onerror: loaded }));
    });

/** Shortens a long name in the middle, because versions of a document often differ only at the end. */
export function shortened(text) {
    const [, start, end] = text.match(/^(.{16,})(.{12})$/su) ?? [];
    return end ? html`<bdi class="parted"><span>${start}</span><span>${end}</span></bdi>` : name(text);
}

async function copy(text) {
    try {
        await navigator.clipboard.writeText(text);
        say('Copied.');
    } catch {
        say('The browser does not allow copying. Select the text instead.');
    }
}

export const copyButton = (text, label, content) =>
    html`<button
        class=${content ? '' : 'quiet icon'}
        aria-label=${content ? nothing : label}
        @click=${() => copy(text)}
    >
        ${content ?? icon('copy')}
    </button>`;

export const command = text =>
    html`<span class="command"><code>${text}</code>${copyButton(text, 'Copy the command')}</span>`;

/** @param leaf whether the last name is a file */
export const crumbs = (page, path, leaf = false) => {
    const names = path.split('/').filter(Boolean);
    const to = i => names.slice(0, i + 1).join('/') + (leaf && i === names.length - 1 ? '' : '/');
    return html`<nav class="crumbs" aria-label="Path">
        <a href=${link(page)}>${state.cluster?.folder ?? 'Folder'}</a>${names.map(
            (one, i) =>
                html`<span>/</span
                    ><a href=${link(page, to(i))} aria-current=${i === names.length - 1 ? 'page' : nothing}
                        >${name(one)}</a
                    >`,
        )}
    </nav>`;
};

/** Shows a template only if the user may change files. */
export const ifWriting = (template, role) => (mayChange(role) ? template : nothing);

export const ifAdministrator = template => (has('admin') ? template : nothing);

/** Explains why files cannot be changed now. */
export const whyNot = () =>
    hasMajority()
        ? nothing
        : html`<p class="why-not">
              ${state.contact === 'here' ? 'Nothing can be changed here until more nodes answer. You can still read files.' : 'Nothing can be changed until the node answers.'}
          </p>`;
