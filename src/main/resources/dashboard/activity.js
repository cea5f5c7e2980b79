// The Activity screen, which shows who changed which files, and can undo each change.
import { html, nothing } from './lit-html.js';
import { get, Refused } from './api.js';
import { day, directoryOf, link, many, minute, nameOf, versionsLink } from './format.js';
import { attempt, confirm, say, sentence } from './dialog.js';
import { crumbs, ifWriting, name, whyNot } from './parts.js';
import { calmly, COUNTED_MAX, draw, hasMajority, state } from './state.js';
import { during } from './deleted.js';
import * as folder from './folder.js';

const PAGE = 2_000;
const LARGE_PAGE = 10_000;
const SHOWN_STEP = 100;
const NAMES_SHOWN = 50;
/** Changes of the same kind by the same person share one row if they are less than this time apart. */
const TOGETHER_MILLIS = 5_000;
const VERBS = {
    created: 'added',
    edited: 'edited',
    moved: 'moved',
    deleted: 'deleted',
    conflict: 'made the conflict copy',
    attributes: 'changed the attributes of',
    forgotten: 'stopped replicating',
    dropped: 'lost a conflict on the generated file',
    undone: 'reverted a change to',
    erased: 'erased old versions',
};
const KINDS = { created: 'Added', edited: 'Edited', moved: 'Moved', deleted: 'Deleted', conflict: 'Conflicts', attributes: 'Permissions and times' };

let directory = '';
const filter = { who: '', node: '', what: '' };
/** The journal records, newest first. Null while they are loading. */
let lines = null;
let groups = [];
let hasOlder = false;
let shownMax = SHOWN_STEP;
let isOutdated = false;
let problem = null;
let asked = 0;
const people = new Set();
/** The groups that are expanded to list their files, keyed by the log index and path of their oldest record. */
const unfolded = new Set();

export function open(path) {
    directory = path && !path.endsWith('/') ? `${path}/` : path;
    begin();
}

/** Returns whether a group may continue in the records that are not loaded. */
const isCut = group => hasOlder && areClose(group.oldest, lines.at(-1));

function begin() {
    [lines, groups, shownMax] = [null, [], SHOWN_STEP];
    draw();
    return readNewest();
}

/** Also loads the rest of a large deletion, so that its number agrees with the other screens. */
async function readNewest() {
    await read();
    const isLargeDeletion = group => group.newest.what === 'deleted' && group.lines.length > NAMES_SHOWN;
    if (lines?.length < COUNTED_MAX && groups.slice(0, shownMax).filter(isLargeDeletion).some(isCut))
        await read(lines.at(-1).index, COUNTED_MAX - lines.length);
}

/** Loads the journal. With `before`, which is a log index, it appends older records to the list. */
async function read(before, limit = PAGE) {
    const mine = ++asked;
    const wanted = Object.entries({ ...filter, before, limit }).filter(([, value]) => value);
    try {
        const { changes } = await get(folder.url('journal', directory, wanted));
        if (mine !== asked) return;
        lines = before ? lines.concat(changes) : changes;
        [groups, hasOlder, problem] = [grouped(lines), changes.length >= limit, null];
        isOutdated &&= !!before;
        changes.forEach(line => line.who && people.add(line.who));
    } catch (refused) {
        if (mine === asked) problem = sentence(refused.message);
    }
    draw();
}

const readAgain = calmly(readNewest);

/** Reloads the list, unless it has the pointer or the focus. Moving rows could make the user undo the wrong change. */
export function changed() {
    isOutdated = !!document.querySelector('.journal:is(:hover, :focus-within)') || lines?.length > PAGE + SHOWN_STEP;
    if (!isOutdated) readAgain();
}

/** Returns the subdirectory of the shown directory that a record belongs to, or '' for a file directly in it. */
function area({ path, type }) {
    const [first, ...rest] = path.slice(directory.length).split('/');
    return rest.length || type === 'directory' ? first : '';
}

const areClose = (one, other) => Math.abs(Date.parse(one.time) - Date.parse(other.time)) < TOGETHER_MILLIS;
const isAlwaysAlone = line => ['moved', 'conflict', 'erased'].includes(line.what) || `${line.path}/` === directory;
/** Only records with the same key can share a row. Other changes in between do not split the row. */
const keyOf = line => JSON.stringify([line.what, line.node, line.who, area(line), isAlwaysAlone(line)]);

function grouped(all) {
    const found = [];
    const growing = new Map();
    for (const line of all.filter(one => one.what !== 'attributes' || filter.what)) {
        let last = growing.get(keyOf(line));
        if (!last || isAlwaysAlone(line) || last.paths.has(line.path) || !areClose(last.group.at(-1), line)) {
            last = { group: [], paths: new Set() };
            growing.set(keyOf(line), last);
            found.push(last.group);
        }
        last.group.push(line);
        last.paths.add(line.path);
    }
    return found.map(group => ({ lines: group, newest: group[0], oldest: group.at(-1), tops: tops(group) }));
}

/** Returns the records of a group that are not inside a directory which has its own record in the group. */
function tops(group) {
    const directories = new Set(group.filter(line => line.type === 'directory').map(line => `${line.path}/`));
    return group.filter(line => !directories.has(directoryOf(line.path)));
}

// ---- undo -----------------------------------------------------------------------------------------------------------

/** Undoes one journal record. Later changes to the path are kept, regardless of who made them. */
async function undoLine({ path, what, type, revision, index, node }) {
    const isFile = type !== 'directory';
    if (isFile && what === 'deleted') await folder.restore(path, revision, null);
    else if (isFile && what === 'created') await folder.remove(path, revision);
    else return folder.rewind(path, { to: String(index - 1), now: index, keepNew: false, node });
    return { done: 1, of: 1 };
}

/** Undoes all records of a group with one request. The node finishes it even if the page is closed. */
function undoGroup({ lines: all, oldest, newest }) {
    const path = directory + area(newest);
    const wish = { to: String(oldest.index - 1), now: newest.index, keepNew: false, node: newest.node };
    const only = { what: newest.what, who: newest.who ?? '', shallow: !area(newest), detached: true  };
    return during(path, all.length, onDone => folder.rewind(path, wish, onDone, only), 'Undoing');
}

/** Reads the whole group of a record. It may have grown since the list was loaded, or reach beyond the loaded part. */
async function wholeGroup(line) {
    let similar = [];
    for (let page = {}; ;) {
        const { changes } = await get(folder.url('journal', directory, { what: line.what, node: line.node, limit: LARGE_PAGE, ...page }));
        similar = similar.concat(changes.filter(one => keyOf(one) === keyOf(line)));
        const group = grouped(similar).find(one => one.lines.some(({ index, path }) => index === line.index && path === line.path));
        if (group && !(changes.length && areClose(group.oldest, changes.at(-1)))) return group;
        if (!changes.length) throw new Refused(0, 'The journal no longer has this change.');
        page = { before: changes.at(-1).index };
    }
}

async function undo(shown) {
    const group = shown.isPart || isAlwaysAlone(shown.newest) ? shown : await wholeGroup(shown.newest);
    const go = async () => {
        const { done, of, left } = await (group.lines.length === 1 ? undoLine(group.newest) : undoGroup(group));
        const first = done < of && `${left[0].path}: ${left[0].reason}.`;
        if (!done) throw new Refused(0, `Nothing was undone. ${first || 'The files are ignored, or were already reverted.'}`);
        say(first ? `Undone. ${many(of - done, 'other')} failed: ${first}` : 'Undone.');
        await readNewest();
    };
    if (group.lines.length === 1) await go();
    else
        confirm(
            `Undo ${many(group.lines.length, 'change')}?`,
            'The changes are reverted on all nodes. Files that were changed again later are left unchanged.',
            'Undo them',
            go,
        );
}

// ---- drawing --------------------------------------------------------------------------------------------------------

function pathLink({ path, type, what }) {
    const to = type !== 'directory' ? versionsLink(path) : what === 'deleted' ? link('history', directoryOf(path)) : link('files', `${path}/`);
    return html`<a data-row href=${to}>${name(path.slice(directory.length) || nameOf(path))}${type === 'directory' ? '/' : ''}</a>`;
}

function common(all) {
    let above = directoryOf(all[0].path);
    while (!all.every(line => line.path.startsWith(above))) above = directoryOf(above.slice(0, -1));
    return above;
}

function subject(group) {
    const { lines: all, tops: first, oldest } = group;
    if (oldest.what === 'erased') return nothing;
    if (all.length === 1)
        return html`${pathLink(oldest)}${oldest.from ? html` <span class="soft">from ${name(oldest.from)}</span>` : nothing}`;
    const key = `${oldest.index} ${oldest.path}`;
    const toggle = () => {
        if (!unfolded.delete(key)) unfolded.add(key);
        draw();
    };
    const files = all.filter(line => line.type !== 'directory').length;
    const amount = html`<button class="amount" aria-expanded=${String(unfolded.has(key))} @click=${toggle}>${isCut(group) ? 'at least ' : ''}${files ? many(files, 'file') : many(all.length, 'item')}</button>`;
    const above = common(first);
    return first.length === 1
        ? html`${pathLink(first[0])} with ${amount}${single(group, key)}`
        : html`${amount} in <a data-row href=${link('activity', above)}>${name(above || state.cluster?.folder)}</a>${single(group, key)}`;
}

const undoButton = group =>
    ['forgotten', 'dropped', 'undone', 'erased'].includes(group.newest.what)
        ? nothing
        : ifWriting(html`<button aria-label="Undo: ${VERBS[group.newest.what]} ${group.tops[0].path}${group.tops.length > 1 ? ' and more' : ''}" ?disabled=${!hasMajority()} @click=${() => attempt(() => undo(group))}>Undo</button>`);

function single(group, key) {
    if (!unfolded.has(key)) return nothing;
    const files = group.lines.filter(line => line.type !== 'directory');
    const alone = line => ({ lines: [line], tops: [line], newest: line, oldest: line, isPart: true });
    return html`<ol>
        ${files.slice(0, NAMES_SHOWN).map(line => html`<li>${pathLink(line)}${undoButton(alone(line))}</li>`)}
        ${files.length > NAMES_SHOWN ? html`<li class="soft">and ${many(files.length - NAMES_SHOWN, 'other')}</li>` : nothing}
    </ol>`;
}

const dayOf = group => (group?.newest.time ? day(Date.parse(group.newest.time)) : group && 'Some time ago');

function row(group, i) {
    const { time, who, node, what } = group.newest;
    return html`${dayOf(group) === dayOf(groups[i - 1]) ? nothing : html`<li class="day"><h2>${dayOf(group)}</h2></li>`}
        <li class=${what}>
            <time>${time ? minute(Date.parse(time)) : '–'}</time>
            <span class="who">${who ? html`<b>${name(who)}</b> <small>on ${node}</small>` : html`<b>${node}</b>`}</span>
            <div class="what">${group.lines.every(line => line.rewind) ? html`<span class="tag">rewind</span> ` : nothing}${VERBS[what]} ${subject(group)}</div>
            ${undoButton(group)}
        </li>`;
}

function older() {
    shownMax += SHOWN_STEP;
    if (groups.length < shownMax && hasOlder) read(lines.at(-1).index);
    draw();
}

function filters() {
    const set = field => event => {
        filter[field] = event.target.value.trim();
        begin();
    };
    const choice = (field, label, any, options) =>
        html`<select aria-label=${label} @change=${set(field)}>
            ${[['', any], ...options].map(([value, text]) => html`<option value=${value} ?selected=${value === filter[field]}>${text}</option>`)}
        </select>`;
    const enter = event => {
        location.hash = link('activity', event.target.value.trim().replace(/^\/+/, ''));
    };
    return html`<div class="acts filters" role="group" aria-label="Filters">
        <input type="search" aria-label="Person" placeholder="Anybody" list="people" .value=${filter.who} @change=${set('who')} />
        <datalist id="people">${[...people].sort().map(one => html`<option value=${one}></option>`)}</datalist>
        ${choice('node', 'Node', 'On any node', (state.cluster?.nodes ?? []).map(({ node }) => [node, `On ${node}`]))}
        ${choice('what', 'Kind', 'All changes', Object.entries(KINDS))}
        <input type="search" aria-label="Directory" placeholder="In any directory" .value=${directory} @change=${enter} />
        ${isOutdated ? html`<button @click=${begin}>Show new changes</button>` : nothing}
    </div>`;
}

function list() {
    if (problem || !lines) return html`<p class="hint ${problem ? '' : 'waiting'}" role="status">${problem ?? 'Reading the journal…'}</p>`;
    const isFiltered = directory || Object.values(filter).some(Boolean);
    return html`<ol class="journal">${groups.slice(0, shownMax).map(row)}</ol>
        ${groups.length || hasOlder ? nothing : html`<p class="hint">${isFiltered ? 'No changes match the filters.' : 'Nothing has changed yet.'}</p>`}
        ${hasOlder || groups.length > shownMax ? html`<p class="hint"><button @click=${older}>Show older changes</button></p>` : nothing}
        <p class="hint">
            The name shown is the user of the dashboard or of a command, or the owner of a file that was saved in the folder.
            For other changes made directly on a disk, only the node is known.
        </p>`;
}

export const view = () =>
    html`<section>
        <header>${crumbs('activity', directory)}</header>
        <h1>Who changed what</h1>
        ${filters()}${whyNot()}${list()}
    </section>`;
