// The History screen for a file, which compares each earlier version with the current version.
import { html, nothing } from './lit-html.js';
import { day, marked, minute, moment, nameOf, size, versionsLink } from './format.js';
import { crumbs, ifWriting, name, whyNot } from './parts.js';
import { attempt, say, sentence } from './dialog.js';
import { calmly, draw, hasMajority } from './state.js';
import { sides } from './compare.js';
import { ask } from './api.js';
import * as folder from './folder.js';
import * as rewind from './rewind.js';

let path = '';
let history = null;
let problem = null;
/** The selected version. `contents` holds the content of this version and of the current version. */
let chosen = null;
let contents = [null, null];
/** Whether the screen shows the rewind of a directory instead of the versions of a file. */
let isRewind = false;

/**
 * @param address a path, optionally followed by `@` and the revision to show
 * @param at the earlier point in time to show if the path is a directory
 */
export async function open(address, at) {
    isRewind = !address || address.endsWith('/');
    if (isRewind) {
        path = '';
        await rewind.open(address, at);
        return;
    }
    const [, asked, revision] = address.match(/^(.*?)(?:@(\d+\.\d+)?)?$/s);
    if (asked !== path) {
        history = null;
        chosen = null;
    }
    path = asked;
    problem = null;
    draw();
    await read(revision);
}

async function read(revision) {
    const mine = path;
    try {
        const found = await folder.history(path, 1000);
        if (mine !== path) return;
        history = found;
    } catch (refused) {
        if (mine !== path) return;
        problem = sentence(refused.message);
        draw();
        return;
    }
    const { revisions } = history;
    choose(
        revisions.find(line => line.revision === revision) ??
            revisions.find(line => hasBytes(line) && line.digest !== current()?.digest) ??
            revisions.find(line => !line.current && hasBytes(line)) ??
            revisions[0],
    );
}

const hasBytes = line => line.what !== 'deleted' && !line.gone;
const current = () => history.revisions.find(line => line.current);

const contentOf = line =>
    !line || line.what === 'deleted'
        ? { why: 'The file was deleted.' }
        : line.gone
          ? { why: 'This version is no longer stored on any node.' }
          : line.type === 'symlink'
            ? { text: line.target }
            : folder.content(path, line.revision, line.size);

async function choose(line) {
    chosen = line;
    contents = [null, null];
    draw();
    const found = await Promise.all([contentOf(line), contentOf(current())]);
    if (chosen !== line) return;
    contents = found;
    draw();
}

const readAgain = calmly(() => read(chosen?.revision));

export function changed(changes) {
    if (isRewind) rewind.changed();
    else if (
        changes.some(change => change.path === path || (change.path.endsWith('/') && path.startsWith(change.path)))
    )
        readAgain();
}

const when = line => (line.time ? `${day(Date.parse(line.time))}, ${minute(Date.parse(line.time))}` : 'Some time ago');

async function bringBack() {
    const before = history.current;
    const now = await folder.restore(path, chosen.revision, before);
    say(`${nameOf(path)} was restored to the version from ${moment(Date.parse(chosen.time))}.`, async () => {
        await folder.undo(path, before, now);
        say('Undone.');
        await read();
    });
    await read(now);
}

async function saveCopy() {
    const copy = marked(
        path,
        `as of ${new Date(chosen.time).toISOString().slice(0, 16).replace('T', ' ').replace(':', '.')}`,
    );
    const bytes = await (await ask(folder.download(path, chosen.revision))).blob();
    const revision = await folder.put(copy, bytes, null);
    say(`Saved as ${nameOf(copy)}.`, async () => {
        await folder.remove(copy, revision);
        say('Undone.');
    });
}

function versions() {
    let last = '';
    return html`<ol class="versions long" aria-label="Versions, newest first">
        ${history.revisions.map(line => {
            const date = line.time ? day(Date.parse(line.time)) : 'Some time ago';
            const isNewDay = date !== last;
            last = date;
            return html`${isNewDay ? html`<li class="day">${date}</li>` : nothing}
                <li>
                    <a
                        data-row
                        href=${versionsLink(path, line.revision)}
                        aria-current=${line === chosen ? 'true' : nothing}
                    >
                        <b>${line.time ? minute(Date.parse(line.time)) : '–'}</b
                        ><span
                            >${line.what} on
                            ${line.node}${line.unfinished ? html`<small>while it was being written</small>` : nothing}${line.from ? html`<small>from ${name(line.from)}</small>` : nothing}</span
                        ><small class="n"
                            >${line.current ? 'current' : line.gone ? 'not stored' : size(line.type ? line.size : null)}</small
                        ></a
                    >
                </li>`;
        })}
    </ol>`;
}

function comparison() {
    const now = current();
    const isSame = chosen === now;
    const held = chosen.heldBy.length;
    return html`<div class="against">
        <div class="heads">
            <p>
                <b>${when(chosen)}</b
                ><span class="soft"
                    >${chosen.node},
                    ${chosen.type ? size(chosen.size) : 'deleted'}${held ? `, kept by ${held === 1 ? chosen.heldBy[0] : `${held} nodes`}` : ''}</span
                >
            </p>
            <p>
                <b>${now ? 'Now' : 'Deleted'}</b
                ><span class="soft"
                    >${now ? `${now.node}, ${moment(Date.parse(now.time))}` : 'The file can be restored'}</span
                >
            </p>
        </div>
        ${sides(...contents)}${whyNot()}
        <footer class="bar">
            <p>${isSame ? 'This is the current version.' : now ? 'The current version is kept in the history.' : ''}</p>
            ${
                hasBytes(chosen)
                    ? html`<span class="acts">
                          <a class="button" href=${folder.download(path, chosen.revision)} download=${nameOf(path)}
                              >Download</a
                          >
                          ${ifWriting(html`<button ?disabled=${!hasMajority()} @click=${() => attempt(saveCopy)}>Save as a copy</button>
                          <button class="main" ?disabled=${isSame || !hasMajority()} @click=${() => attempt(bringBack)}>
                              Restore this version
                          </button>`, 'guest')}</span
                      >`
                    : nothing
            }
        </footer>
    </div>`;
}

export function view() {
    if (isRewind) return rewind.view();
    return html`<section class="filehistory">
        <header>${crumbs('files', path, true)}</header>
        <h1 class="filename">${name(nameOf(path.replace(/\/$/, '')))}</h1>
        ${problem ? html`<p class="hint">${problem}</p>` : nothing}
        ${history && chosen ? html`<div class="split">${versions()}${comparison()}</div>` : nothing}
    </section>`;
}
