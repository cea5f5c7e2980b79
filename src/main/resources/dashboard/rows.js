// The table of a directory. Only the rows near the window are drawn (virtual scrolling).
import { html, nothing } from './lit-html.js';
import { many, moment, size } from './format.js';
import { iconOf } from './kinds.js';
import { COLUMNS, order } from './listing.js';
import { icon, shortened } from './parts.js';
import { draw } from './state.js';

/** The row height in style.css. */
const ROW_PIXELS = 40;
/** The number of extra rows beyond each edge of the window. */
const SPARE = 20;
/** The height of the header and the toolbar, which cover the table. */
const COVERED_PIXELS = 112;

const body = () => document.querySelector('.entries tbody');
const pageRows = () => Math.ceil(innerHeight / ROW_PIXELS);

function firstRow() {
    const above = -(body()?.getBoundingClientRect().top ?? 0) / ROW_PIXELS;
    return Math.max(0, Math.floor(above / (SPARE / 2)) * (SPARE / 2) - SPARE);
}

let first = 0;
/** Whether to focus the row at the cursor after drawing. */
let isFocusWanted = false;

for (const event of ['scroll', 'resize'])
    addEventListener(event, () => body() && (event === 'resize' || firstRow() !== first) && draw());

/** Moves the cursor to a name and scrolls to its row. */
export function point(listing, to) {
    listing.cursor = to;
    isFocusWanted = true;
    draw();
    if (!body()) return;
    const top = body().getBoundingClientRect().top + Math.max(0, listing.at(to)) * ROW_PIXELS;
    const bottom = innerHeight - (innerWidth > 720 ? 8 : 64);
    const by = Math.min(0, top - COVERED_PIXELS) || Math.max(0, top + ROW_PIXELS - bottom);
    if (by) {
        scrollBy(0, by);
        isFocusWanted = true;
        draw();
    }
}

/** Moves the focus to the cursor, because scrolling reuses the row elements. */
export function drawn() {
    const table = document.querySelector('.entries');
    // A click changes a checkbox without updating the template.
    table?.querySelectorAll('[data-chosen]').forEach(box => {
        Object.assign(box, { checked: box.dataset.chosen === 'true', indeterminate: box.dataset.chosen === 'some' });
    });
    if (table && (isFocusWanted || document.activeElement === table))
        (table.querySelector('.cursor .filename') ?? table).focus({ preventScroll: true });
    isFocusWanted = false;
}

const STEPS = {
    ArrowDown: () => 1,
    ArrowUp: () => -1,
    PageDown: () => pageRows() - 4,
    PageUp: () => 4 - pageRows(),
    Home: () => -Infinity,
    End: () => Infinity,
};

/** Returns whether the key was handled. */
export function move(listing, { key, shiftKey, target }) {
    const { shown, cursor } = listing;
    const isInside = target.closest('.entries');
    if (!STEPS[key] || !shown.length || (!isInside && !key.startsWith('Arrow'))) return false;
    const at = listing.at(cursor);
    const to = at < 0 || !isInside ? at : at + STEPS[key]();
    const entry = shown[Math.max(0, Math.min(shown.length - 1, key === 'End' ? Infinity : to))];
    if (!shiftKey) listing.anchor = entry.name;
    else {
        listing.anchor ??= cursor;
        listing.extend(entry.name);
    }
    point(listing, entry.name);
    return true;
}

function sortBy(listing, column) {
    order.isReversed = order.column === column && !order.isReversed;
    order.column = column;
    listing.sort();
    draw();
}

/** Sizes and times are sorted in descending order first. */
const direction = column =>
    column !== order.column
        ? nothing
        : order.isReversed === (column === 'Size' || column === 'Changed')
          ? 'ascending'
          : 'descending';

const head = listing => column =>
    html`<th scope="col" class=${column === 'Size' ? 'n' : ''} aria-sort=${direction(column)}>
        <button class="quiet sort" @click=${() => sortBy(listing, column)}>${column}</button>
    </th>`;

function choose(listing, entry, { shiftKey }) {
    if (shiftKey) listing.extend(entry.name);
    else listing.toggle(entry.name);
    point(listing, entry.name);
}

function row(listing, entry, number, { linkOf, opened, onMenu }, isStop) {
    const isChosen = listing.chosen.has(entry.name);
    const withKey = event => {
        if (!event.shiftKey && !event.ctrlKey && !event.metaKey) return;
        event.preventDefault();
        choose(listing, entry, event);
    };
    const focused = () => {
        listing.cursor = entry.name;
    };
    return html`<tr
        class="${isChosen ? 'chosen' : ''} ${entry.name === listing.cursor ? 'cursor' : ''}"
        aria-rowindex=${number + 2}
        aria-current=${entry.name === opened ? 'true' : nothing}
        @focusin=${focused}
        @contextmenu=${event => onMenu(entry, event)}
    >
        <td>
            <label
                ><input
                    type="checkbox"
                    tabindex="-1"
                    aria-label="Select ${entry.name}"
                    data-chosen=${isChosen}
                    @click=${event => choose(listing, entry, event)}
            /></label>
        </td>
        <td>
            <span class="named"
                >${icon(iconOf(entry))}<a
                    class="filename over"
                    tabindex=${isStop ? 0 : -1}
                    title=${entry.name}
                    href=${linkOf(entry)}
                    @click=${withKey}
                    >${shortened(entry.name)}</a
                >${entry.files == null ? nothing : html`<small>${many(entry.files, 'file')}</small>`}${
                    entry.isConflictCopy ? html`<a class="tag later" tabindex="-1" href="#conflicts">conflict copy</a>` : nothing
                }${entry.type === 'symlink' ? html`<span class="tag">link</span>` : nothing}</span
            >
        </td>
        <td class="n">${entry.files === 0 ? '' : size(entry.size)}</td>
        <td>${moment(entry.time)}</td>
        ${listing.past ? nothing : html`<td>${entry.node}</td>`}
    </tr>`;
}

const gap = rows =>
    rows > 0 ? html`<tr aria-hidden="true" class="gap" .style=${`height: ${rows * ROW_PIXELS}px`}></tr>` : nothing;

/** Draws the table. `how` is `{linkOf, opened, onMenu}`. */
export function table(listing, how) {
    const { shown, chosen } = listing;
    isFocusWanted ||= !!document.activeElement?.closest('.entries tbody');
    first = firstRow();
    const from = Math.max(0, Math.min(first, shown.length - pageRows() - 2 * SPARE));
    const near = shown.slice(from, from + pageRows() + 3 * SPARE);
    // Only one row is a Tab stop.
    const stop = near.find(entry => entry.name === listing.cursor) ?? near[0];
    const all = event => {
        listing.chooseAll(event.target.checked);
        draw();
    };
    return html`<table class="rows entries" tabindex="-1" aria-label="Files" aria-rowcount=${shown.length + 1}>
        <thead>
            <tr aria-rowindex="1">
                <td>
                    <label
                        ><input
                            type="checkbox"
                            aria-label="Select all"
                            data-chosen=${chosen.size === shown.length ? !!chosen.size : chosen.size ? 'some' : false}
                            @click=${all}
                    /></label>
                </td>
                ${Object.keys(COLUMNS)
                    .filter(column => !listing.past || column !== 'Changed on')
                    .map(head(listing))}
            </tr>
        </thead>
        <tbody>
            ${gap(from)}${near.map((entry, i) => row(listing, entry, from + i, how, entry === stop))}${gap(shown.length - from - near.length)}
        </tbody>
    </table>`;
}
