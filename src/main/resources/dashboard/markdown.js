// Renders Markdown. The library is used only as a lexer, so no text from the file is treated as HTML, and nothing is
// loaded from other sites.
import { html, nothing } from './lit-html.js';
import { loadStyle } from './parts.js';
import { Lexer } from './marked.esm.js';
import { directoryOf, link, named } from './format.js';
import { kindOf } from './kinds.js';
import * as folder from './folder.js';

/** A table that has more characters than this in one row is too wide for a phone. */
const ROW_LETTERS_MAX = 40;

await loadStyle('markdown.css');

/** The section in another file that a clicked link points to. It is cleared when that heading is drawn. */
let wanted = null;
customElements.define(
    'markdown-heading',
    class extends HTMLElement {
        connectedCallback() {
            if (this.dataset.section !== wanted) return;
            wanted = null;
            requestAnimationFrame(() => this.scrollIntoView());
        }
    },
);

/** Returns the anchor name of a heading, by the same rules as GitHub. */
const sectionOf = heading => heading.toLowerCase().replace(/[^\p{L}\p{N}_ -]/gu, '').replaceAll(' ', '-');

const letters = text =>
    text.replace(/&#?\w+;/g, entity => new DOMParser().parseFromString(`x${entity}`, 'text/html').body.textContent.slice(1));

/** Resolves a link to a path in the folder. Returns null if the link points elsewhere. */
function pathOf(address, directory) {
    if (/^([a-z][a-z\d+.-]*:|\/\/|#)/i.test(address.trim())) return null;
    const names = address.startsWith('/') ? [] : directory.split('/').filter(Boolean);
    try {
        for (const one of decodeURIComponent(address.replace(/[?#].*/, '')).split('/').filter(Boolean))
            if (one === '..') names.pop();
            else if (one !== '.') names.push(named(one));
    } catch {
        return null;
    }
    return names.join('/');
}

function anchor(href, content, file) {
    const path = href.startsWith('#') ? file : pathOf(href, directoryOf(file));
    if (path === null)
        return /^(https?|mailto):/i.test(href) ? html`<a href=${href} target="_blank" rel="noreferrer">${content}</a>` : content;
    const section = href.split('#')[1] ?? null;
    const follow = click => {
        wanted = path === file ? null : section;
        if (path !== file) return;
        click.preventDefault();
        click.target.closest('article').querySelector(`[data-section="${CSS.escape(section)}"]`)?.scrollIntoView();
    };
    return html`<a href=${link('files', path)} @click=${follow}>${content}</a>`;
}

function picture({ href, text }, file) {
    const path = pathOf(href, directoryOf(file));
    return path && kindOf(path) === 'picture'
        ? html`<img src=${folder.download(path, null, null, { show: true })} alt=${text} loading="lazy" />`
        : anchor(href, text || href, file);
}

/** @param all a function that draws the tokens of a cell */
function table({ header, rows }, all) {
    const isWordy = [header, ...rows].some(row => row.map(cell => cell.text).join('').length > ROW_LETTERS_MAX);
    const title = ({ text, align, tokens }) => (text ? html`<th class=${align ?? ''}>${all(tokens)}</th>` : html`<td></td>`);
    const cell = ({ text, align, tokens }, i) =>
        html`<td class=${align ?? ''} data-label=${(text && header[i].text.replace(/[`*]/g, '')) || nothing}>${all(tokens)}</td>`;
    return html`<div class=${isWordy ? 'table wordy' : 'table'} tabindex="0">
        <table>
            <thead><tr>${header.map(title)}</tr></thead>
            <tbody>${rows.map(row => html`<tr>${row.map(cell)}</tr>`)}</tbody>
        </table>
    </div>`;
}

function page(tokens, file) {
    const all = parts => parts.map(one);
    const items = token => token.items.map(item => html`<li>${all(item.tokens)}</li>`);
    const SHAPES = {
        space: () => nothing,
        def: () => nothing,
        hr: () => html`<hr />`,
        br: () => html`<br />`,
        heading: token =>
            html`<markdown-heading role="heading" aria-level=${token.depth + 2} data-section=${sectionOf(token.text)}>${all(token.tokens)}</markdown-heading>`,
        paragraph: token => html`<p>${all(token.tokens)}</p>`,
        blockquote: token => html`<blockquote>${all(token.tokens)}</blockquote>`,
        code: token => html`<pre>${token.text}</pre>`,
        codespan: token => html`<code>${token.text}</code>`,
        strong: token => html`<strong>${all(token.tokens)}</strong>`,
        em: token => html`<em>${all(token.tokens)}</em>`,
        del: token => html`<del>${all(token.tokens)}</del>`,
        checkbox: token => (token.checked ? '☑ ' : '☐ '),
        list: token => (token.ordered ? html`<ol start=${token.start}>${items(token)}</ol>` : html`<ul>${items(token)}</ul>`),
        table: token => table(token, all),
        link: token => anchor(token.href, all(token.tokens), file),
        image: token => picture(token, file),
        text: token => (token.tokens ? all(token.tokens) : letters(token.text)),
    };
    function one(token) {
        return SHAPES[token.type]?.(token) ?? token.text;
    }
    return all(tokens);
}

export const markdown = (text, path) => page(Lexer.lex(text.replace(/^\ufeff/, '')), path);
