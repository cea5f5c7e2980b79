// Draws a file as a table, picture, video, document or text.
import { html, nothing } from './lit-html.js';
import { attempt } from './dialog.js';
import { size } from './format.js';
import { isStreamed, kindOf } from './kinds.js';
import { draw } from './state.js';
import * as folder from './folder.js';

const ROWS_MAX = 1_000;
/** Longer texts are read in parts. */
const TEXT_BYTES_MAX = 256 << 10;
const NUMBER = /^[-+]?[\d.,\s\u202f]*\d\s?[%€$£]?$/;

/** Returns the most frequent separator in the first line. */
function separatorOf(text) {
    const [line] = text.split('\n', 1);
    return [',', ';', '\t'].reduce((best, one) => (line.split(one).length > line.split(best).length ? one : best));
}

/** Parses CSV (RFC 4180). Returns null if the text is not CSV. */
function cells(text) {
    const named = text.match(/^\ufeff?(?:sep=([,;\t|])\r?\n)?/);
    const separator = named[1] ?? separatorOf(text);
    const cell = new RegExp(`(?:"((?:[^"]|"")*)"|([^${separator}\r\n"]*))([${separator}]|\r?\n|$)`, 'y');
    cell.lastIndex = named[0].length;
    const rows = [[]];
    while (rows.length <= ROWS_MAX && cell.lastIndex < text.length) {
        const found = cell.exec(text);
        if (!found) return null;
        rows.at(-1).push(found[1]?.replaceAll('""', '"') ?? found[2]);
        if (found[3] !== separator) rows.push([]);
    }
    return rows.filter(row => row.length);
}

function table([head, ...rows]) {
    const side = i => (NUMBER.test(rows[0]?.[i] ?? '') ? 'n' : '');
    return html`<div class="paper" tabindex="0" role="region" aria-label="Contents">
        <table>
            <thead>
                <tr>
                    ${head.map((cell, i) => html`<th scope="col" class=${side(i)}>${cell}</th>`)}
                </tr>
            </thead>
            <tbody>
                ${rows.map(
                    row =>
                        html`<tr>
                            ${row.map((cell, i) => html`<td class=${side(i)}>${cell}</td>`)}
                        </tr>`,
                )}
            </tbody>
        </table>
        ${rows.length >= ROWS_MAX - 1 ? html`<p class="hint">These are the first rows. Download the file to see all rows.</p>` : nothing}
    </div>`;
}

const text = parts => html`<pre class="paper" tabindex="0">${parts}</pre>`;

/** @param next reads the next part of the text */
function long(content, bytes, next) {
    const more = () =>
        attempt(async () => {
            const longer = await next(content);
            Object.assign(content, longer.why ? { bytes } : longer);
            draw();
        });
    const button = html`<button @click=${more}>Show more: ${size(bytes - content.bytes)} are left</button>`;
    return text([content.parts.map(part => html`<span>${part}</span>`), content.bytes < bytes ? button : nothing]);
}

function streamed(path, address) {
    const kind = kindOf(path);
    // Create a new element, because changing the URL of a frame adds to the browser history.
    const element = document.createElement(kind === 'pdf' ? 'iframe' : kind);
    const said = document.createElement('p');
    Object.assign(said, { className: 'hint', textContent: 'This browser cannot play this file. Download it to open it.' });
    element.onerror = () => element.replaceWith(said);
    const holder = Object.assign(document.createElement('div'), { className: `paper ${kind}` });
    holder.append(Object.assign(element, { src: address, title: path, controls: true, preload: 'metadata' }));
    return holder;
}

/** Returns a function that draws the file. `past` is the log index of an earlier time, or null. */
export async function preview(path, { type, revision, size: bytes }, past) {
    const hint = why => () => html`<p class="hint">${why}</p>`;
    const address = folder.download(path, !past && revision, past, isStreamed(path) && { show: true });
    if (type === 'symlink') return hint('A symbolic link.');
    if (isStreamed(path)) {
        const element = streamed(path, address);
        return () => element;
    }
    if (bytes > TEXT_BYTES_MAX && kindOf(path) !== 'picture') {
        const next = before => folder.nextLines(address, bytes, before);
        const content = await next().catch(refused => ({ why: refused.message }));
        const rows = !content.why && isTable(path) && cells(content.parts[0]);
        return content.why ? hint(content.why) : rows?.length ? once(table(rows)) : () => long(content, bytes, next);
    }
    const content = await folder.content(path, revision, bytes, past);
    if (content.why) return hint(content.why);
    if (content.image) return () => html`<img class="paper" src=${content.image} alt="The picture ${path}" />`;
    const reader = kindOf(path) === 'markdown' && (await import('./markdown.js').catch(() => null));
    if (reader)
        return once(html`<article class="paper" tabindex="0" aria-label="Contents">${reader.markdown(content.text, path)}</article>`);
    const rows = isTable(path) && cells(content.text);
    return once(rows?.length ? table(rows) : text(content.text));
}

const isTable = path => /\.(csv|tsv|tab)$/i.test(path);
const once = template => () => template;
