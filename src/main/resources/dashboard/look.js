// Shows a file and its versions, beside the list or in the whole window.
import { html, nothing } from './lit-html.js';
import { day, minute, moment, nameOf, size, versionsLink } from './format.js';
import { attempt, say } from './dialog.js';
import { kindOf } from './kinds.js';
import { copyButton, icon, ifWriting, name } from './parts.js';
import { preview } from './preview.js';
import { draw, hasMajority, state } from './state.js';
import * as folder from './folder.js';

const VERSIONS_SHOWN = 3;
const LONG_BYTES = 16 << 10;

/** Returns whether a file needs the whole window. */
export const needsWindow = ({ name: file, size: bytes, type }) =>
    type === 'file' &&
    (['pdf', 'video', 'markdown'].includes(kindOf(file)) || (bytes > LONG_BYTES && /\.(txt|log)$/i.test(file)));

export class Look {
    history = null;
    contents = () => html`<p class="hint">Reading…</p>`;

    constructor(path, entry, past) {
        Object.assign(this, { path, entry, past });
        preview(path, entry, past).then(contents => this.#take({ contents }));
        if (!past)
            folder.history(path, VERSIONS_SHOWN + 1).then(
                history => this.#take({ history }),
                () => {},
            );
    }

    #take(known) {
        Object.assign(this, known);
        draw();
    }
}

async function bringBack(path, revision, current) {
    const now = await folder.restore(path, revision, current);
    say(`${nameOf(path)} was restored.`, async () => {
        await folder.undo(path, current, now);
        say('Undone.');
    });
}

const version = (path, current) => line =>
    html`<li>
        <a href=${versionsLink(path, line.revision)}
            ><b>${day(Date.parse(line.time))}, ${minute(Date.parse(line.time))}</b><span>${line.what} on ${line.node}</span></a
        >
        ${line.what === 'deleted' || line.gone ? nothing : ifWriting(html`<button ?disabled=${!hasMajority()} @click=${() => attempt(() => bringBack(path, line.revision, current))}>Restore</button>`, 'guest')}
    </li>`;

function spread({ heldBy }) {
    const nodes = state.cluster?.nodes.length;
    return heldBy.length === nodes ? `On all ${nodes} nodes.` : `On ${heldBy.join(', ')}.`;
}

const downloadLink = ({ path, entry, past }) =>
    html`<a class="button main" href=${folder.download(path, !past && entry.revision, past)} download=${entry.name} @click=${() => past && attempt(() => folder.checkImage(path, past))}>Download</a>`;

const symbol = (label, which, run) =>
    html`<button class="quiet icon" aria-label=${label} title=${label} aria-disabled=${!run} @click=${() => run?.()}>${icon(which)}</button>`;

const arrows = ({ before, next }) => [symbol('Previous file', 'before', before), symbol('Next file', 'next', next)];

/** @param ways the handlers `{before, next, close, resize}`; each may be null */
export function beside(look, ways, actions) {
    const { path, entry, history, past } = look;
    const latest = history?.revisions[0];
    const earlier = history?.revisions.filter(line => !line.current).slice(0, VERSIONS_SHOWN) ?? [];
    return html`<aside class="preview" aria-labelledby="preview-title">
        <header>
            <h2 id="preview-title" class="filename">${name(entry.name)}</h2>
            <span class="ways">${arrows(ways)}${symbol('Whole window', 'whole', ways.resize)}${symbol('Close the preview', 'close', ways.close)}</span>
        </header>
        <p class="soft">
            ${size(entry.size)}${latest ? `, ${latest.what} ${moment(Date.parse(latest.time))} on ${latest.node}. ${latest.current ? spread(latest) : ''}` : ''}
        </p>
        ${look.contents()}
        <p class="acts">${downloadLink(look)}${actions}${past ? nothing : copyButton(`${state.cluster?.folder}/${path}`, '', 'Copy path')}</p>
        ${
            earlier.length
                ? html`<header>
                          <h2>Earlier versions</h2>
                          <a href=${versionsLink(path)}>Compare all</a>
                      </header>
                      <ol class="versions">
                          ${earlier.map(version(path, history.current))}
                      </ol>`
                : nothing
        }
    </aside>`;
}

export const whole = (look, ways) =>
    html`<dialog class="viewer" aria-labelledby="viewer-title" tabindex="-1" @cancel=${ways.close}>
        <header>
            <h2 id="viewer-title" class="cut-off">${name(look.entry.name)}</h2>
            <span class="ways"
                >${arrows(ways)}<button @click=${ways.resize}>${look.past ? 'Details' : 'Versions'}</button
                >${downloadLink(look)}${symbol('Close the preview', 'close', ways.close)}</span
            >
        </header>
        ${look.contents()}
    </dialog>`;

export function drawn() {
    const viewer = document.querySelector('.viewer');
    if (!viewer || (viewer.open && viewer.contains(document.activeElement))) return;
    if (!viewer.open) viewer.showModal();
    viewer.focus();
}
