// Shows a directory as a grid of thumbnails. The browser loads each picture only when it is about to become visible.
import { html, nothing } from './lit-html.js';
import { many } from './format.js';
import { iconOf, kindOf } from './kinds.js';
import { icon, loadStyle, shortened } from './parts.js';
import { draw } from './state.js';
import * as folder from './folder.js';

const SHOWN_STEP = 300;
/** The node sends the original file, so larger pictures get an icon. */
const PICTURE_BYTES_MAX = 16 << 20;

await loadStyle('grid.css');

/** The number of shown entries, for each listing. */
const shownOf = new WeakMap();

function thumbnail({ directory, past }, entry) {
    if (entry.type !== 'file' || kindOf(entry.name) !== 'picture' || entry.size > PICTURE_BYTES_MAX) return icon(iconOf(entry));
    const address = folder.download(directory + entry.name, !past && entry.revision, past, { show: true });
    return html`<img loading="lazy" decoding="async" fetchpriority="low" alt="" src=${address} />`;
}

function tile(listing, entry, { linkOf, opened, onMenu }) {
    const toggle = () => {
        listing.toggle(entry.name);
        draw();
    };
    return html`<li aria-current=${entry.name === opened ? 'true' : nothing} @contextmenu=${event => onMenu(entry, event)}>
        <a data-row href=${linkOf(entry)} title=${entry.name}><span class="thumbnail">${thumbnail(listing, entry)}</span>${shortened(entry.name)}</a>
        <label><input type="checkbox" aria-label="Select ${entry.name}" .checked=${listing.chosen.has(entry.name)} @change=${toggle} /></label>
    </li>`;
}

/** Draws the grid. `how` is the same as for the table in rows.js. */
export function grid(listing, how) {
    const shown = shownOf.get(listing) ?? SHOWN_STEP;
    const rest = listing.shown.length - shown;
    const more = () => {
        shownOf.set(listing, shown + SHOWN_STEP);
        draw();
    };
    return html`<ol class="grid" aria-label="Files">
            ${listing.shown.slice(0, shown).map(entry => tile(listing, entry, how))}
        </ol>
        ${rest > 0 ? html`<p class="hint"><button @click=${more}>Show more: ${many(rest, 'name')} left</button></p>` : nothing}`;
}
