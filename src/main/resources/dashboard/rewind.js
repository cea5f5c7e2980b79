// The History screen for a directory, which shows when files changed and can rewind the directory.
import { html, nothing } from './lit-html.js';
import { count, day, link, many, minute, moment, versionsLink } from './format.js';
import { crumbs, name, whyNot } from './parts.js';
import { attempt, closeButton, confirm, drawDialog, open as openDialog, say, sentence } from './dialog.js';
import { calmly, draw, hasMajority, mayChange, now, state } from './state.js';
import { deletions, during } from './deleted.js';
import { get, post } from './api.js';
import { olderImage } from './images.js';
import { RANGES, timeline } from './timeline.js';
import * as folder from './folder.js';

const DELETIONS_SHOWN = 100;
const RECENT_SHOWN = 12;
const RECENT_READ = 100;
const JUMPS_SHOWN = 3;
const HOUR = 3_600_000;
const WEEK = 2;
const FORBIDDEN = 403;
const CONFLICT = 409;
const GONE = 410;
const TRIES_MAX = 20;
const PAUSE_MILLIS = 500;

let directory = '';
/** The selected point in time as it appears in the URL: a log index, a time, or null for the present. */
let at = null;
/** The time under the slider's handle while the user drags it. */
let moving = null;
let line = null;
let range = WEEK;
let deleted = null;
/** The latest edits and creations in the journal. A large deletion displaces them from `state.lines`. */
let written = [];
let problem = null;
/** The plan of the rewind, which lists the changes that it would make. */
let plan = null;
let node = '';
let keepNew = true;
/** The result of the last rewind performed on this screen, as `{text, left, olderImages, undo}`. */
let made = null;

const iso = millis => new Date(millis).toISOString();

export async function open(path, moment) {
    const isOther = path !== directory || !line;
    directory = path;
    at = moment;
    moving = null;
    plan = null;
    problem = null;
    if (isOther || at) made = null;
    if (isOther) {
        line = null;
        deleted = null;
    }
    draw();
    await Promise.all([isOther ? readLine(WEEK, true) : null, at ? readPlan() : readLately()]);
}

/** Loads the timeline. With `isFitting`, it switches to a shorter range if all changes are recent. */
async function readLine(other, isFitting) {
    const [, step, number] = RANGES[other];
    const to = now();
    const from = to - step * number;
    const mine = directory;
    try {
        const found = await get(folder.url('timeline', directory, { from: iso(from), to: iso(to), buckets: number }));
        if (mine !== directory) return;
        const first = found.buckets.findIndex(({ made, edited, deleted: gone }) => made + edited + gone);
        if (isFitting && other && first > number * 0.8) {
            await readLine(other - 1, true);
            return;
        }
        range = other;
        line = { ...found, from, to, range };
    } catch (refused) {
        // Guests may not read the timeline, so a 403 is not shown as an error.
        if (refused.status !== FORBIDDEN) problem = sentence(refused.message);
    }
    draw();
}

async function readDeleted() {
    const mine = directory;
    try {
        const found = (await folder.deletions(directory, DELETIONS_SHOWN)).deletions;
        if (mine === directory) deleted = found;
    } catch (refused) {
        problem = sentence(refused.message);
    }
    draw();
}

async function readWritten() {
    const mine = directory;
    // If the journal cannot be read, the list still has the changes that the page has seen.
    const latest = what => get(folder.url('journal', mine, { what, limit: RECENT_READ })).then(page => page.changes, () => []);
    const found = [...(await latest('edited')), ...(await latest('created'))];
    if (mine === directory) written = found.filter(one => one.type !== 'directory');
    draw();
}

const readLately = () => readDeleted().then(readWritten);

const wanted = () => at && JSON.stringify([directory, { to: at, node: node || null, keepNew: false, plan: true }]);
let isPlanning = false;

/** Returns the plan and a note. Before the end of the first import, only a rewind that deletes nothing is possible. */
async function planWithNote(address, wish) {
    try {
        return [await post(address, wish), null];
    } catch (refused) {
        if (refused.status !== GONE) throw refused;
        return [await post(address, { ...wish, keepNew: true }), 'Some files were imported only after that time, so no file is deleted.'];
    }
}

/** Loads the plan. The node plans one rewind at a time, so this repeats until it has the latest slider position. */
async function readPlan() {
    if (isPlanning) return;
    isPlanning = true;
    for (let tries = 0, done = null; wanted() && wanted() !== done;) {
        const asked = wanted();
        const [path, wish] = JSON.parse(asked);
        try {
            const result = await planWithNote(`v1/rewind${path && '/'}${folder.pathIn(path)}`, wish);
            done = asked;
            if (asked === wanted()) [plan, problem] = result;
        } catch (refused) {
            // The node answers 409 while it plans a rewind for another user, so retry.
            const isBusy = refused.status === CONFLICT && tries++ < TRIES_MAX;
            if (isBusy) await new Promise(resolve => setTimeout(resolve, PAUSE_MILLIS));
            else [done, problem] = [asked, sentence(refused.message)];
        }
    }
    isPlanning = false;
    draw();
}

const readAgain = calmly(() => !at && readLately());
export const changed = () => readAgain();

// ---- choosing the time ----------------------------------------------------------------------------------------------

const to = index => link(index ? `history@${index}` : 'history', directory);

function onMove(time, isThere, isNow) {
    moving = time;
    if (isThere) location.replace(to(isNow ? null : iso(time).replace(/\.\d+/, '')));
    else draw();
}

/** Returns the selected time in milliseconds, or null if none is selected or it is not known yet. */
function chosenTime() {
    if (moving) return moving;
    if (!at) return null;
    return /^\d+$/.test(at) ? (plan?.last ? Date.parse(plan.last.time) : null) : Date.parse(at);
}

/** Returns shortcuts to times that are easy to remember, such as yesterday evening. */
function remembered() {
    const today = new Date(now()).setHours(0, 0, 0, 0);
    const monday = today - ((new Date(today).getDay() + 6) % 7) * 24 * HOUR;
    return [
        ['An hour ago', now() - HOUR],
        ['This morning', today + 8 * HOUR],
        ['Yesterday evening', today - 6 * HOUR],
        ['Monday morning', monday + 8 * HOUR],
    ].filter(
        ([, time], i, all) =>
            time < now() - HOUR / 2 && time > line.from && !all.slice(0, i).some(one => one[1] === time),
    );
}

const jumps = () =>
    html`<p class="acts jumps">
        ${line.deletions
            .filter(one => one.files > 1)
            .slice(0, JUMPS_SHOWN)
            .map(
                one =>
                    html`<a class="button" data-row href=${to(one.index - 1)}
                        ><i class="taken"></i>Before ${one.node} deleted ${many(one.files, 'file')}</a
                    >`,
            )}${remembered().map(
            ([label, time]) => html`<a class="button" data-row href=${to(iso(time).replace(/\.\d+/, ''))}>${label}</a>`,
        )}
    </p>`;

// ---- what would change ----------------------------------------------------------------------------------------------

const KINDS = [
    ['back', 'restored', 'deleted since then'],
    ['older', 'reverted', 'edited since then'],
    ['moved', 'moved back', 'moved since then'],
    ['gone', null, 'created since then'],
    ['lost', 'not restored', 'no node has the data any more'],
    ['disputed', 'kept', 'changed by other nodes later'],
];

const place = key => path =>
    key === 'moved'
        ? html`<span class="filename">${name(path.replace(' -> ', ' → '))}</span>`
        : html`<a
              class="filename"
              data-row
              href=${path.endsWith('/') ? link(`history@${plan.at}`, path) : versionsLink(path)}
              >${name(path)}</a
          >`;

/** Opens a dialog with all files of one kind. The node sends them in pages. */
function listAll(key, result) {
    const { at: to, now: planned, [key]: total } = plan;
    const paths = [];
    let hasMore = false;
    const read = () =>
        attempt(async () => {
            hasMore = false;
            const address = `v1/rewind${directory && '/'}${folder.pathIn(directory)}?list=${key}&offset=${paths.length}`;
            const { some } = await post(address, { to: String(to), now: planned, node: node || null, keepNew: false, plan: true });
            paths.push(...some[key]);
            paths.sort(new Intl.Collator(undefined, { numeric: true }).compare);
            hasMore = some[key].length > 0 && paths.length < total;
            drawDialog();
        });
    openDialog(
        () =>
            html`<h2 id="dialog-title">${many(total, 'file')}: ${result}</h2>
                <ul class="met all-files" tabindex="0" aria-label="Files">
                    ${paths.map(path => html`<li class="filename">${name(path.replace(' -> ', ' → '))}</li>`)}
                </ul>
                <p class="acts">${closeButton}${hasMore ? html`<button @click=${read}>Show more: ${count(total - paths.length)} left</button>` : nothing}</p>`,
    );
    read();
}

const kind = ([key, then, since]) => {
    const files = plan[key];
    const directories = plan.directories[key];
    if (!files && !directories) return nothing;
    const some = plan.some[key] ?? [];
    const isAll = some.filter(path => !path.endsWith('/')).length >= files;
    return html`<tr class=${key}>
        <td class="n">${count(files)}</td>
        <td>${then ?? (keepNew ? 'kept' : 'deleted')}</td>
        <td>${some.map(place(key))}${isAll ? nothing : html`<button class="amount" @click=${() => listAll(key, then ?? since)}>Show all ${many(files, 'file')}</button>`}</td>
        <td>${since}</td>
    </tr>`;
};

const RETURNING = ['back', 'older', 'moved'];
const returning = (counts = plan) =>
    [...RETURNING, ...(keepNew ? [] : ['gone'])].reduce((sum, key) => sum + counts[key], 0);
const isSame = () => !returning() && !returning(plan.directories);

const all = () => (returning() ? many(returning(), 'file') : 'the directories');

async function make() {
    const [path, time] = [directory, chosenTime()];
    // The request names a log index, so only the plan knows which images are older than a selected time.
    const planned = plan.olderImages ?? [];
    const wish = { to: String(plan.at), now: plan.now, node: node || null, keepNew: keepNew || !!problem };
    const work = one => during(path || state.cluster.folder, 2, onDone => folder.rewind(path, one, onDone));
    const { left, olderImages: substitutes = [], back } = await work(wish);
    const isReported = image => [...left, ...substitutes].some(one => one.path === image.path);
    const olderImages = [...substitutes, ...planned.filter(image => !isReported(image))];
    const text = `${path || 'The folder'} is as it was ${time ? moment(time) : 'then'}${olderImages.length ? ', except for databases' : ''}.`;
    const undo = async () => {
        await work(back);
        made = null;
        readLine(range, false);
        say('Undone: everything is as it was before.');
    };
    made = { text, left, olderImages, undo };
    location.hash = link('history', path);
    readLine(range, false);
    say(text);
}

const ask = () =>
    confirm(
        `Restore ${all()}?`,
        `${directory || 'The folder'} will be as it was ${moment(chosenTime())}, on all nodes.${keepNew ? ' Files created since then are kept.' : ''} Replaced files are kept in the history.`,
        `Restore ${all()}`,
        make,
    );

const chooseNode = event => {
    node = event.target.value;
    plan = null;
    draw();
    readPlan();
};
const chooseKeep = event => {
    keepNew = !event.target.checked;
    draw();
};

const changes = () =>
    html`<section aria-labelledby="changes-title">
        <header>
            <h2 id="changes-title">What would change</h2>
            <select aria-label="Whose changes" .value=${node} @change=${chooseNode}>
                <option value="">Changes of all nodes</option>
                ${state.cluster?.nodes.map(one => html`<option value=${one.node}>Only changes of ${one.node}</option>`)}
            </select>
        </header>
        ${
            !plan
                ? html`<p class="hint">${problem ?? 'Comparing…'}</p>`
                : html`<table class="rows plan">
                          <thead>
                              <tr>
                                  <th scope="col" class="n">Files</th>
                                  <th scope="col">Result</th>
                                  <th scope="col">Where</th>
                                  <th scope="col">Why</th>
                              </tr>
                          </thead>
                          <tbody>
                              ${KINDS.map(kind)}
                          </tbody>
                      </table>
                      ${problem || (isSame() && !plan.gone && !plan.olderImages?.length) ? html`<p class="hint">${problem ?? 'Nothing has changed since that time.'}</p>` : nothing}
                      ${plan.olderImages?.map(olderImage)} ${whyNot()}
                      <footer class="bar">
                          ${plan.gone ? html`<label class="check"><input type="checkbox" .checked=${!keepNew} @change=${chooseKeep} /> Delete files created since then</label>` : html`<span></span>`}
                          <span class="acts"
                              ><a class="button" href=${link(`files@${plan.at}`, directory)}>Browse these files</a
                              ><button class="main" ?disabled=${isSame() || !hasMajority()} @click=${ask}>
                                  Restore ${all()}…
                              </button></span
                          >
                      </footer>`
        }
    </section>`;

// ---- the page -------------------------------------------------------------------------------------------------------

function recent() {
    const paths = [...new Set([...state.lines, ...written].sort((a, b) => b.index - a.index).map(one => one.path))]
        .filter(one => one && !one.endsWith('/') && one.startsWith(directory))
        .slice(0, RECENT_SHOWN);
    return paths.length
        ? html`<ol class="versions long paths">
              ${paths.map(one => html`<li><a data-row href=${versionsLink(one)}>${name(one.slice(directory.length))}</a></li>`)}
          </ol>`
        : html`<p class="hint">Nothing yet.</p>`;
}

const lately = () =>
    html`<div class="halves">
        <section aria-labelledby="deleted-title">
            <h2 id="deleted-title">Deleted, newest first</h2>
            ${deleted ? deletions(deleted, directory) : html`<p class="hint">${problem}</p>`}
        </section>
        <section aria-labelledby="recent-title">
            <h2 id="recent-title">Recently changed</h2>
            ${recent()}
        </section>
    </div>`;

/** Formats a time for a `datetime-local` input. */
const local = time => iso(time - new Date(time).getTimezoneOffset() * 60_000).slice(0, 16);
const chooseTime = event => event.target.value && onMove(Date.parse(event.target.value), true);

/** Shows the result until the user navigates away, so that there is enough time to check it and to undo it. */
const result = () =>
    html`<p class="past"><b>${made.text}</b><button @click=${() => attempt(made.undo)}>Undo</button></p>
        ${made.olderImages.map(olderImage)}
        ${made.left.length ? html`<p>These files were not changed:</p>` : nothing}
        <ul class="met">
            ${made.left.map(one => html`<li>${name(one.path)}<small>${one.reason}</small></li>`)}
        </ul>`;

const chooseRange = event => readLine(Number(event.target.value), false);

const called = () => (directory ? name(directory.slice(0, -1)) : 'The folder');

const inSentence = time => `${day(time).replace(/^(To|Yes)/, first => first.toLowerCase())}, ${minute(time)}`;

function heading() {
    const time = chosenTime();
    if (!at && !moving) return 'What do you want to restore?';
    return html`${called()} as it was
        <u>${time ? inSentence(time) : 'then'}</u>`;
}

/** Shows how far back the history reaches, and which limit has shortened it. */
function reach() {
    const { completeSince, deletedSince, warnings } = state.cluster?.history ?? {};
    if (!completeSince) return nothing;
    const [complete, restorable] = [completeSince, deletedSince].map(inSentence);
    return html`<p class="soft">
            A complete rewind reaches back to ${complete}.
            ${restorable === complete ? '' : `Deleted and overwritten files can be restored back to ${restorable}.`}
        </p>
        ${warnings.map(text => html`<p class="why-not">${text}</p>`)}`;
}

export const view = () =>
    html`<section class="rewind">
        <header>
            ${crumbs('history', directory)}<span class="acts" ?hidden=${!mayChange()}
                ><input
                    type="datetime-local"
                    aria-label="Point in time"
                    max=${local(now())}
                    .value=${local(chosenTime() ?? now())}
                    @change=${chooseTime}
                /><select aria-label="Range" .value=${String(range)} @change=${chooseRange}>
                    ${RANGES.map(([label], i) => html`<option value=${i} ?selected=${i === range}>${label}</option>`)}
                </select></span
            >
        </header>
        <h1>${heading()}</h1>
        ${reach()}
        ${state.me && !mayChange() ? html`<p class="soft">The versions of single files are listed below. To rewind a whole directory, you need write access to all files${state.me.readOnly ? ' on another node' : ''}.</p>` : nothing}
        ${line && mayChange() ? html`${timeline(line, chosenTime(), onMove)}${jumps()}` : nothing} ${made ? result() : nothing}
        ${at && mayChange() ? changes() : lately()}
    </section>`;
