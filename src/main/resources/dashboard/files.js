// The Files screen, which shows a directory now or at an earlier time.
import { html, nothing } from './lit-html.js';
import { count, directoryOf, link, many, moment, nameOf, versionsLink } from './format.js';
import { kindOf } from './kinds.js';
import { crumbs, icon, ifWriting, name, whyNot } from './parts.js';
import { attempt, sentence } from './dialog.js';
import { calmly, draw, hasMajority, mayChange, state } from './state.js';
import { chooser, seen } from './upload.js';
import { deletions } from './deleted.js';
import { Listing } from './listing.js';
import { showMenu } from './menu.js';
import * as actions from './actions.js';
import * as folder from './folder.js';
import * as looking from './look.js';
import * as rows from './rows.js';

const DELETIONS_SHOWN = 200;

/** The module pending.js, which is loaded on demand. */
let pending = null;
/** The module grid.js, or null while the files are shown as a table. */
let tiles = null;
/** The open directory. Its path is empty or ends in a slash. */
let listing = new Listing(null, null);
/** The path in the URL. */
let file = '';
let pastTime = 0;
let problem = null;
let mayAdd = false;
let withDeleted = false;
let deleted = null;
let look = null;
let isWholeWindow = false;
/** Whether the file was opened with the arrows, which keep the size of the preview. */
let isLeafing = false;
/** The search results for a path that does not exist. */
let missing = null;

/** Returns the directory for dropped files. */
export const dropTarget = () => (mayAdd && !listing.past ? listing.directory : null);

const here = path => link(listing.past ? `files@${listing.past}` : 'files', path);
const linkOf = entry => here(`${listing.directory}${entry.name}${entry.type === 'directory' ? '/' : ''}`);

export async function open(path, at, isArrival) {
    const [directory, before] = [directoryOf(path), listing];
    const isOther = directory !== before.directory || at !== before.past;
    const left = look?.entry.name;
    if (at && at !== before.past) readTime(at);
    file = path;
    missing = null;
    if (isOther) {
        listing = new Listing(directory, at);
        [look, problem, deleted, mayAdd] = [null, null, null, false];
        scrollTo(0, 0);
    }
    const mine = listing;
    if (isOther || isArrival) await read();
    if (mine !== listing) return;
    choose();
    // Move the cursor to the entry that the user came from.
    const above = before.directory?.startsWith(directory) && before.directory.slice(directory.length).split('/')[0];
    const to = look?.entry.name ?? (isOther ? above || listing.shown[0]?.name : left);
    if (to && !(look && isWholeWindow) && !document.activeElement.closest('.preview, input') && (!isArrival || look))
        rows.point(listing, to);
}

async function readTime(at) {
    pastTime = await folder.timeOf(at).catch(() => 0);
    draw();
}

async function read() {
    const mine = listing;
    const { directory, past } = mine;
    try {
        const [, gone, isOpen] = await Promise.all([
            mine.read(draw),
            withDeleted && !past ? folder.deletions(directory, DELETIONS_SHOWN) : null,
            folder.mayAdd(directory),
        ]);
        if (mine !== listing) return;
        [deleted, mayAdd, problem] = [gone?.deletions, isOpen, null];
        seen.clear();
        for (const entry of past ? [] : mine.entries)
            if (entry.type !== 'directory') seen.set(directory + entry.name, entry.revision);
    } catch (refused) {
        if (mine !== listing) return;
        problem = sentence(refused.message);
    }
    draw();
}

function choose() {
    const entry = problem ? null : listing.entries?.find(one => listing.directory + one.name === file);
    if (entry?.type === 'directory') {
        location.replace(linkOf(entry));
        return;
    }
    if (entry && look?.path !== file && !isLeafing) isWholeWindow = looking.needsWindow(entry);
    isLeafing = false;
    if (!entry) look = null;
    else if (look?.path !== file || look.entry.revision !== entry.revision) look = new looking.Look(file, entry, listing.past);
    if (entry) missing = null;
    else if (!problem && file !== listing.directory) lookFor(file);
    followPending(problem || listing.past || file === listing.directory ? null : file);
    draw();
}

async function followPending(path) {
    if (path) pending ??= await import('./pending.js');
    pending?.follow(path && file);
}

/** Checks the history of a missing path, and searches for files with the same name. */
async function lookFor(path) {
    const [history, search] = await Promise.all([
        folder.history(path, 1).catch(() => null),
        folder.search(nameOf(path)).catch(() => null),
    ]);
    const others = search?.found.filter(one => !one.isDeleted && nameOf(one.path) === nameOf(path)) ?? [];
    if (file === path && !look) missing = { path, wasThere: !!history, others };
    draw();
}

const readAgain = calmly(async () => {
    await read();
    choose();
});

export function changed(changes) {
    const { directory, past } = listing;
    const isNear = path => path != null && (path.startsWith(directory) || directory.startsWith(path));
    if (!past && changes.some(({ path, from }) => isNear(path) || isNear(from))) readAgain();
}

// ---- keys and menus -------------------------------------------------------------------------------------------------

function ways() {
    const files = listing.shown.filter(entry => entry.type !== 'directory');
    const at = files.findIndex(entry => entry.name === look.entry.name);
    const to = entry =>
        entry &&
        (() => {
            isLeafing = true;
            location.replace(linkOf(entry));
        });
    const close = event => {
        event?.preventDefault();
        document.activeElement.blur();
        location.hash = here(listing.directory);
    };
    const resize = () => {
        isWholeWindow = !isWholeWindow;
        rows.point(listing, look.entry.name);
    };
    return { before: to(files[at - 1]), next: to(files[at + 1]), close, resize };
}

const offered = entries => actions.actions(listing, entries, mayAdd);

function onMenu(entry, event) {
    event.preventDefault();
    if (!listing.chosen.has(entry.name)) listing.chooseAll(false);
    rows.point(listing, entry.name);
    showMenu(offered(listing.chosen.size ? listing.chosenEntries() : [entry]), event);
}

function escape() {
    if (look) ways().close();
    else if (listing.chosen.size) listing.chooseAll(false);
    else listing.select('');
    draw();
}

/** Returns whether the key was handled. `hasLetters` enables the single-key shortcuts. */
export function key(event, hasLetters) {
    const { key: pressed, target } = event;
    const field = document.getElementById('filter');
    if (target === field) {
        if (pressed === 'Escape') listing.select('');
        if (!['ArrowDown', 'Enter', 'Escape'].includes(pressed)) return false;
        rows.point(listing, listing.shown[0]?.name);
        return true;
    }
    if (event.ctrlKey || event.metaKey) {
        if (pressed !== 'a' || (look && (isWholeWindow || target.closest('.preview')))) return false;
        listing.chooseAll(true);
        draw();
        return true;
    }
    if (look && /^Arrow(Left|Right)$/.test(pressed) && !target.matches('video, audio')) {
        ways()[pressed === 'ArrowLeft' ? 'before' : 'next']?.();
        return true;
    }
    if (look && isWholeWindow) return false;
    if (!target.matches('.paper') && !isGrid() && rows.move(listing, event)) return true;
    const pointed = target.closest('.entries tbody') ? listing.shown[listing.at(listing.cursor)] : look?.entry;
    const entries = listing.chosen.size ? listing.chosenEntries() : pointed ? [pointed] : [];
    const action = entries.length && (hasLetters || pressed.length > 1) && offered(entries).find(one => one.key === pressed);
    if (action) !action.isOff && action.run();
    else if (pressed === 'Escape') escape();
    else if (pressed === 'Backspace' && listing.directory) location.hash = here(directoryOf(listing.directory.slice(0, -1)));
    else if (pressed === ' ' && target.matches('.entries .filename')) {
        listing.toggle(listing.cursor);
        draw();
    } else if (pressed === 'f' && hasLetters) field?.focus();
    else return false;
    return true;
}

// ---- drawing --------------------------------------------------------------------------------------------------------

export function drawn() {
    rows.drawn();
    looking.drawn();
}

const button = ({ label, key: shortcut, run, isOff }) =>
    html`<button ?disabled=${isOff} aria-keyshortcuts=${shortcut ?? nothing} @click=${run}>${label}</button>`;

async function toggleGrid() {
    tiles = tiles ? null : await import('./grid.js');
    draw();
}

const hasPictures = () => listing.entries?.some(entry => kindOf(entry.name) === 'picture');
const isGrid = () => tiles && hasPictures();

function bar() {
    const { entries, shown, chosen, filter, isWhole } = listing;
    const type = event => {
        listing.select(event.target.value);
        draw();
    };
    const clear = () => {
        listing.chooseAll(false);
        rows.point(listing, listing.cursor);
    };
    const total = `${filter ? `${count(shown.length)} of ` : ''}${many(entries.length, 'name')}${isWhole ? '' : ', reading more…'}`;
    return html`<div class="tools ${chosen.size ? 'choosing' : ''}">
        <input id="filter" type="search" aria-label="Filter" placeholder="Filter" autocomplete="off" .value=${filter} @input=${type} />
        <span class="soft" role="status">${chosen.size ? `${count(chosen.size)} selected` : total}</span>
        ${chosen.size ? html`<span class="acts" role="group" aria-label="Actions for the selection">${offered(listing.chosenEntries()).map(button)}<button class="quiet" @click=${clear}>Select none</button></span>` : nothing}
        ${!chosen.size && hasPictures() ? html`<button class="all" aria-pressed=${String(!!tiles)} @click=${toggleGrid}>${icon('picture')}Grid</button>` : nothing}
    </div>`;
}

const notThere = () =>
    html`<p class="why-not">
        <b>${name(nameOf(missing.path))}</b> ${missing.wasThere ? 'no longer exists here.' : 'does not exist here.'}
        ${missing.wasThere ? html`<a href=${versionsLink(missing.path)}>Earlier versions</a>` : nothing}
        ${missing.others.map(({ path }) => html`<a href=${link('files', path)}>${name(path)}</a> `)}
    </p>`;

function hint() {
    const { directory, entries, shown, filter } = listing;
    const empty = !entries.length ? 'Nothing is here yet. ' : shown.length ? '' : `No name matches “${filter}”. `;
    const drop = html`Drop files anywhere on this page to add them to <b>${name(nameOf(directory.slice(0, -1)) || state.cluster?.folder)}</b>.`;
    return html`<p class="hint">${empty}${dropTarget() === null ? nothing : drop}</p>`;
}

function contents() {
    const { directory, past, entries } = listing;
    if (problem)
        return html`<p class="hint">${problem} ${past ? nothing : html`<a href=${link('history', directory)}>Show the history</a>`}</p>`;
    if (!entries) return html`<p class="hint waiting" role="status">Reading the directory…</p>`;
    return html`${missing ? notThere() : nothing}${pending?.view(file)}
        ${
            deleted
                ? html`<section class="gone" aria-labelledby="deleted-title">
                      <header><h2 id="deleted-title">Deleted, newest first</h2></header>
                      ${deletions(deleted, directory)}
                  </section>`
                : nothing
        }
        ${bar()}${(isGrid() ? tiles.grid : rows.table)(listing, { linkOf, opened: look?.entry.name, onMenu })}${hint()}`;
}

/** Draws the actions for the open directory. */
function acts() {
    const { directory } = listing;
    const toggleDeleted = event => {
        withDeleted = event.target.checked;
        read();
    };
    const above = directoryOf(directory.slice(0, -1));
    const itself = { name: nameOf(directory.slice(0, -1)), type: 'directory', files: listing.entries?.length };
    const change = (label, run) => ({ label, run, isOff: !hasMajority() || !listing.entries });
    const all = [
        mayChange() && change('New directory', () => actions.makeDirectory(directory)),
        { label: 'Download as ZIP', run: () => attempt(() => actions.download(listing, [])) },
        directory && mayChange() && change(`Rename ${itself.name}`, () => actions.rename(above, itself)),
        directory && mayChange() && change(`Delete ${itself.name}`, () => actions.remove(above, [itself], listing.index)),
    ];
    const fold = event => {
        event.currentTarget.parentElement.open = false;
    };
    return html`<label class="check"><input type="checkbox" .checked=${withDeleted} @change=${toggleDeleted} /> Deleted files</label>
        <details class="menu">
            <summary class="button">Directory</summary>
            <div @click=${fold}>${mayAdd ? chooser('Upload a directory', directory, true) : nothing}${all.filter(Boolean).map(button)}</div>
        </details>
        ${ifWriting(html`<a class="button" href=${link('history', directory)}>Rewind</a>`)}${mayAdd ? chooser('Upload', directory) : nothing}`;
}

const then = ({ past, directory }) =>
    html`<p class="past">
        As it was ${pastTime ? moment(pastTime) : 'then'}. Nothing can be changed here.
        <a class="button" href=${link(`history@${past}`, directory)}>Back to the rewind</a>
    </p>`;

function preview() {
    if (isWholeWindow) return looking.whole(look, ways());
    return looking.beside(look, ways(), offered([look.entry]).slice(1).map(button));
}

export function view() {
    const { directory, past } = listing;
    return html`<section class="browser ${look && !isWholeWindow ? 'open' : ''}">
        <h1 class="unseen">Files in ${directory || 'the folder'}</h1>
        <div class="list">
            <header>
                ${crumbs(past ? `files@${past}` : 'files', directory)}<span class="acts">${past ? nothing : acts()}</span>
            </header>
            ${past ? then(listing) : whyNot()}${contents()}
        </div>
        ${look ? preview() : nothing}
    </section>`;
}
