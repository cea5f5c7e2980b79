// A dialog that asks for a directory.
import { html, nothing } from './lit-html.js';
import { directoryOf, named } from './format.js';
import { attempt, close, drawDialog, open } from './dialog.js';
import { icon, name } from './parts.js';
import { state } from './state.js';
import { Listing } from './listing.js';

const SHOWN_MAX = 200;

/**
 * @param isPossible tests whether a directory may be entered
 * @param then gets the path, which is empty or ends in a slash
 */
export function askDirectory(question, answer, start, isPossible, then) {
    let listing = null;
    const enter = directory => {
        const mine = new Listing(directory, null);
        listing = mine;
        const field = document.getElementById('within');
        if (field) field.value = '';
        field?.focus();
        drawDialog();
        attempt(() => mine.read(drawDialog));
    };
    const typed = () => listing.filter.trim().replace(/^\/+|\/+$/g, '');
    const target = () => listing.directory + (typed() && `${named(typed())}/`);
    const filter = event => {
        listing.select(event.target.value);
        drawDialog();
    };
    const submit = event => {
        event.preventDefault();
        const directory = target();
        close();
        attempt(() => then(directory));
    };
    const line = (directory, label, symbol) =>
        html`<li>
            <button type="button" class="quiet" data-row @click=${() => enter(directory)}>${icon(symbol)}${label}</button>
        </li>`;
    const view = () => {
        const { directory, shown, entries } = listing;
        const below = shown.filter(entry => entry.type === 'directory' && isPossible(`${directory}${entry.name}/`));
        const isNew = typed() && entries && !below.some(entry => entry.name === typed());
        return html`<h2 id="dialog-title">${question}</h2>
            <form @submit=${submit}>
                <input id="within" class="text" aria-label="Directory" placeholder="Find or create a directory" autocomplete="off" @input=${filter} autofocus />
                <ol class="directories">
                    ${directory ? line(directoryOf(directory.slice(0, -1)), 'Parent directory', 'before') : nothing}
                    ${below.slice(0, SHOWN_MAX).map(entry => line(`${directory}${entry.name}/`, name(entry.name), 'files'))}
                </ol>
                ${below.length > SHOWN_MAX ? html`<p class="soft">There are more directories. Type a part of the name.</p>` : nothing}
                <p class="filename">To <b>${name(target() || state.cluster.folder)}</b>${isNew ? ', which is created if needed' : ''}</p>
                <p class="acts"><button class="main">${answer}</button><button type="button" @click=${close}>Cancel</button></p>
            </form>`;
    };
    enter(start);
    open(view);
}
