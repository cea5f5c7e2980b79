// The frame around the screens: routing, keyboard shortcuts, search and theme.
import { html, nothing, render } from './lit-html.js';
import { get } from './api.js';
import { directoryOf, link, moment, size, versionsLink } from './format.js';
import { icon, name } from './parts.js';
import { close, closeButton, drawDialog, open as openDialog, say } from './dialog.js';
import { calmly, draw, drawSoon, drawWith, mayChange, onChanges, start, state } from './state.js';
import { acceptDrops, isUploading, uploads } from './upload.js';
import { isBusy, progress } from './progress.js';
import { search as searchFolder } from './folder.js';
import * as overview from './overview.js';
import * as me from './me.js';

const TITLES = {
    overview: 'Overview',
    files: 'Files',
    activity: 'Activity',
    history: 'History',
    conflicts: 'Conflicts',
    volumes: 'Volumes',
    nodes: 'Nodes',
};
let hasVolumes = false;
const offered = () => Object.entries(TITLES).filter(([id]) => id !== 'volumes' || hasVolumes);
/** The screens that are loaded so far. */
const screens = { overview };
const FOUND_SHOWN = 12;
const TYPING_MILLIS = 120;
const STEP_MILLIS = 1_000;
const part = id => document.getElementById(id);

// ---- routing --------------------------------------------------------------------------------------------------------

let page = 'overview';

/** Parses `SCREEN/PATH`, or `SCREEN@TIME/PATH` for an earlier time. */
function read(hash) {
    try {
        const [first, ...names] = hash.slice(1).split('/').map(decodeURIComponent);
        const [screen, moment = null] = first.split('@');
        return Object.hasOwn(TITLES, screen) ? [screen, names.join('/'), moment] : ['overview', ''];
    } catch {
        return ['overview', ''];
    }
}

/** Whether a script failed to load. Browsers retry it only after a reload. */
let isIncomplete = false;

/** @param isReturn whether the screen may be stale */
async function go(isReturn = false) {
    const { hash } = location;
    const [screen, path, moment] = read(hash);
    try {
        screens[screen] ??= await import(`./${screen}.js`);
    } catch {
        isIncomplete = true;
        say('The node does not answer.');
        return;
    }
    if (hash !== location.hash) return;
    const isOther = screen !== page;
    if (isOther) close();
    page = screen;
    screens[page].open?.(path, moment, isOther || isReturn);
    draw();
    if (isOther) {
        part('main').focus({ preventScroll: true });
        scrollTo(0, 0);
    }
}

// ---- drawing --------------------------------------------------------------------------------------------------------

const tab = ([id, title]) =>
    html`<a href="#${id}" aria-current=${id === page ? 'page' : nothing}
        >${icon(id)}<span>${title}</span>${
            id === 'conflicts' && state.cluster?.conflicts
                ? html`<b class="badge">${state.cluster.conflicts}<span class="unseen"> open</span></b>`
                : nothing
        }</a
    >`;

let announced = '';

/** Notifies screen readers when the verdict changes, but not when only its numbers change. */
function announce({ kind, tone, node, title }) {
    const what = [kind, tone, node, state.contact].join();
    if (announced && announced !== what) part('news').textContent = title;
    if (state.contact !== 'asking') announced = what;
}

let contact = state.contact;

/** Returns whether the node has just reconnected. */
function isBack() {
    const wasAway = contact === 'lost' || contact === 'signed out';
    ({ contact } = state);
    return wasAway && contact === 'here';
}

const findFolders = () =>
    get('v1/folders')
        .then(async ({ folders }) => folders.length > 1 && (await import('./folders.js')).offer(folders))
        .catch(() => {});

const findVolumes = calmly(async () => {
    const records = await get('v1/list/volumes/.records?limit=1&consistency=local').catch(() => null);
    hasVolumes ||= records?.entries.length > 0;
    if (hasVolumes) drawSoon();
});

function paint() {
    if (isBack()) {
        if (isIncomplete && !isUploading()) location.reload();
        else go(true);
        findFolders();
        findVolumes();
    }
    const verdict = overview.verdict();
    const isSignedOut = state.contact === 'signed out';
    const screen = isSignedOut ? overview : screens[page];
    render(screen.view(), part('main'));
    part('main').className = isSignedOut ? 'overview' : page;
    document.body.classList.toggle('signed-out', isSignedOut);
    part('folder').textContent = isSignedOut ? '' : (state.cluster?.folder ?? '');
    render(isSignedOut ? nothing : offered().map(tab), part('nav'));
    render(
        html`${icon(verdict.tone)}<span
                >${verdict.tone === 'ok' ? 'All is well' : verdict.title.replace(/[.:,](\s.*)?$| for \d.*/, '')}</span
            >`,
        part('chip'),
    );
    part('chip').title = verdict.title;
    part('chip').className = `chip ${verdict.tone}`;
    document.title = `${['later', 'now'].includes(verdict.tone) ? '(!) ' : ''}${page === 'overview' ? verdict.title.replace(/\.$/, '') : TITLES[page]} – Lockstep`;
    announce(verdict);
    part('me').hidden = isSignedOut || !state.me;
    if (state.me) render(me.badge(), part('me'));
    render([progress(), uploads()], part('uploads'));
    drawDialog();
    screen.drawn?.();
}

// ---- theme ----------------------------------------------------------------------------------------------------------

const root = document.documentElement;
const isDark = () =>
    root.dataset.theme ? root.dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
if (localStorage.theme) root.dataset.theme = localStorage.theme;
part('theme').addEventListener('click', () => {
    localStorage.theme = isDark() ? 'light' : 'dark';
    root.dataset.theme = localStorage.theme;
});

// ---- search ---------------------------------------------------------------------------------------------------------

let query = '';
/** The results of the last search. */
let found = { text: '', files: [] };
let typing = 0;
/** Whether to open the first result when it arrives. */
let isEager = false;

const places = () => [
    ...offered().map(([id, title]) => [`#${id}`, title, 'page']),
    ['#nodes', 'Add a node', 'action'],
    ['#history', 'Restore a deleted file', 'action'],
    ['#conflicts', 'Resolve conflicts', 'action'],
    ...(state.cluster?.nodes ?? []).map(({ node }) => [link('nodes', node), node, 'node']),
];

const foundFile = ({ path, type, size: bytes, time, isDeleted, node }) =>
    isDeleted
        ? [
              type === 'directory' ? link('history', directoryOf(path)) : versionsLink(path),
              path,
              `deleted ${moment(time)} by ${node}`,
          ]
        : type === 'directory'
          ? [link('files', `${path}/`), path, 'directory']
          : [link('files', path), path, `${size(bytes)}, ${moment(time)}`];

const results = () => [
    ...places().filter(([, label]) => label.toLowerCase().includes(query.trim().toLowerCase())),
    ...(query.trim() ? found.files.slice(0, FOUND_SHOWN).map(foundFile) : []),
];

let isSearching = false;

/** Runs one search at a time, and repeats it if the query has changed. */
async function searchFiles() {
    if (isSearching) return;
    isSearching = true;
    while (part('dialog').open && found.text !== query.trim()) {
        const text = query.trim();
        const answer = text ? await searchFolder(text, FOUND_SHOWN + 1).catch(() => null) : null;
        found = { text, files: answer?.found ?? [] };
    }
    isSearching = false;
    drawDialog();
    if (isEager) document.querySelector('.found .first')?.click();
}

const type = event => {
    query = event.target.value;
    isEager = false;
    clearTimeout(typing);
    typing = setTimeout(searchFiles, TYPING_MILLIS);
    drawDialog();
};
/** Opens the first result, unless the results are for an earlier query. */
const openFirst = () => {
    isEager =
        found.text !== query.trim() &&
        !places().some(([, label]) => label.toLowerCase().includes(query.trim().toLowerCase()));
    if (!isEager) document.querySelector('.found .first')?.click();
};
const nothingFound = () =>
    query.trim() && found.text === query.trim() && !results().length
        ? html`<p class="hint">No file name matches, even among the deleted files.</p>`
        : query.trim() && found.files.length > FOUND_SHOWN
          ? html`<p class="hint">There are more results. Type more of the name or the directory.</p>`
          : nothing;

const search = () => {
    query = '';
    found = { text: '', files: [] };
    openDialog(
        () =>
            html`<h2 id="dialog-title" class="unseen">Search</h2>
                <input
                    id="query"
                    .value=${query}
                    @input=${type}
                    aria-labelledby="dialog-title"
                    enterkeyhint="go"
                    placeholder="Search files, nodes and actions"
                    autocomplete="off"
                    autofocus
                />
                <ol class="found">
                    ${results().map(
                        ([to, label, kind], i) =>
                            html`<li>
                                <a data-row class=${i ? '' : 'first'} href=${to} @click=${close}
                                    >${name(label)}<small>${kind}</small></a
                                >
                            </li>`,
                    )}
                </ol>
                ${nothingFound()}`,
        'search',
    );
    part('query').focus();
};
part('search').addEventListener('click', search);

// ---- keys -----------------------------------------------------------------------------------------------------------

const shortcuts = () => [
    ['/', 'search files, nodes and actions'],
    ['Ctrl K', 'search, even while typing'],
    ...offered().map(([id, title]) => [`g ${id[0]}`, title.toLowerCase()]),
    ['↑ ↓', 'move in a list'],
    ['Enter', 'open'],
    ['Backspace', 'open the parent directory'],
    ['Space', 'select a file; Shift and arrows select several'],
    ['Ctrl A', 'select all'],
    ['d m c', 'download, move, copy'],
    ['F2', 'rename'],
    ['Delete', 'delete'],
    ['f', 'filter the list'],
    ['← →', 'previous or next file or time'],
    ['1 2 3', 'resolve a conflict'],
    ['?', 'show this list'],
    ['Esc', 'close'],
];

const hasKeys = () => localStorage.keys !== 'off';
const toggleKeys = event => {
    localStorage.keys = event.target.checked ? 'on' : 'off';
};
const keys = () =>
    openDialog(
        () =>
            html`<h2 id="dialog-title">Keys</h2>
                <dl class="keys">
                    ${shortcuts().map(
                        ([key, does]) =>
                            html`<div>
                                <dt>${key.split(' ').map(one => html`<kbd>${one}</kbd> `)}</dt>
                                <dd>${does}</dd>
                            </div>`,
                    )}
                </dl>
                <p class="acts">
                    <label class="check"
                        ><input type="checkbox" .checked=${hasKeys()} @change=${toggleKeys} /> Single-key shortcuts</label
                    >${closeButton}
                </p>`,
    );
part('keys').addEventListener('click', keys);
part('me').addEventListener('click', me.explain);

/** Moves the focus into the list on the screen, or to its next row. */
function move(event) {
    const inside = event.target.closest('dialog, main') ?? part('main');
    const rows = [...inside.querySelectorAll('[data-row], a.node')];
    const at = rows.indexOf(event.target);
    const chosen = rows.findIndex(row => row.closest('[aria-selected=true], [aria-current=true]'));
    const next = at < 0 ? rows[Math.max(0, chosen)] : rows[at + (event.key === 'ArrowDown' ? 1 : -1)];
    if (!next) return;
    event.preventDefault();
    next.focus();
}

/** The elements that handle the arrow keys themselves. */
const HAS_ARROWS = 'textarea, select, input:not([type=checkbox], #query, #within), [tabindex="0"]';

let before = '';

function single({ key }) {
    const screen = before === 'g' && offered().find(([id]) => id[0] === key)?.[0];
    before = key;
    if (screen) location.hash = screen;
    else if (key === '/') search();
    else if (key === '?') keys();
    else if (/^[123]$/.test(key)) document.querySelectorAll('.settle')[key - 1]?.click();
    else return false;
    return true;
}

addEventListener('keydown', event => {
    const { target, key } = event;
    if (target.id === 'query' && key === 'Enter') {
        // Closing the dialog returns the focus to a button, which must not receive this key press.
        event.preventDefault();
        openFirst();
    } else if ((event.ctrlKey || event.metaKey) && key === 'k') {
        event.preventDefault();
        search();
    } else if (!event.altKey && before !== 'g' && !part('dialog').open && screens[page].key?.(event, hasKeys()))
        event.preventDefault();
    else if (event.altKey || event.ctrlKey || event.metaKey) return;
    else if (/^Arrow(Up|Down)$/.test(key) && !target.matches(HAS_ARROWS)) move(event);
    else if (
        !target.matches('input:not([type=checkbox]), textarea') &&
        !document.querySelector('dialog[open]') &&
        hasKeys() &&
        single(event)
    )
        event.preventDefault();
});

// ---- start ----------------------------------------------------------------------------------------------------------

drawWith(paint);
onChanges(changes => {
    if (!hasVolumes && changes.some(({ path }) => path.startsWith('volumes/'))) findVolumes();
    screens[page].changed?.(changes);
});
acceptDrops(() => (page === 'files' ? screens.files.dropTarget() : mayChange() ? '' : null));
addEventListener('hashchange', () => go());
addEventListener('beforeunload', event => {
    if (isUploading() || isBusy()) event.preventDefault();
});
document.querySelector('.skip').addEventListener('click', event => {
    event.preventDefault();
    part('main').focus();
});
start();
findFolders();
findVolumes();
go();

// Redraw the activity chart every second while it has data.
setInterval(() => {
    if (
        page === 'overview' &&
        (state.placed.size || Object.keys(state.lastMinute).length) &&
        !document.hidden &&
        !matchMedia('(prefers-reduced-motion: reduce)').matches
    )
        drawSoon();
}, STEP_MILLIS);
