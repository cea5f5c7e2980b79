// Uploads files, a few at a time. An upload replaces only a revision that the user has seen.
import { html, nothing } from './lit-html.js';
import { count, many, marked, moment, named, nameOf, directoryOf, size, span } from './format.js';
import { attempt, close, open, say, sentence } from './dialog.js';
import { icon, name } from './parts.js';
import { draw, drawSoon, hasMajority } from './state.js';

import { AT_ONCE, each, told } from './work.js';
import * as folder from './folder.js';

const SHOWN_MAX = 6;
const SPEED_MILLIS = 3_000;
/** The errors that affect all files: signed out, no quorum, disk full. */
const FOR_ALL = [401, 503, 507];

/** The revisions that a listing has shown, by path. */
export const seen = new Map();

/** The current batch of uploads, or null. */
let batch = null;

export const isUploading = () => !!batch;

/** Measures the recent rate in bytes per second. */
class Speed {
    #samples = [];

    of(bytes) {
        const now = performance.now();
        this.#samples = [...this.#samples.filter(([at]) => now - at < SPEED_MILLIS), [now, bytes]];
        const [[since, before]] = this.#samples;
        return now - since > 200 ? Math.max(0, (1000 * (bytes - before)) / (now - since)) : 0;
    }
}

/** Queues files, given as `[{path, file}]`. */
function upload(files) {
    if (!files.length) return;
    batch ??= { waiting: [], sending: new Set(), done: [], met: [], refusals: [], files: 0, bytes: 0, endedBytes: 0, speed: new Speed() };
    for (const { path, file } of files) {
        batch.waiting.push({ path, file, before: seen.get(path), sent: 0, stop: new AbortController(), speed: new Speed() });
        batch.files++;
        batch.bytes += file.size;
    }
    next();
    draw();
}

function next() {
    while (batch.sending.size < AT_ONCE && batch.waiting.length) run(batch.waiting.shift());
    if (!batch.sending.size) end();
}

async function run(one) {
    batch.sending.add(one);
    try {
                const { send } = await import('./sending.js');
        const revision = await send(one, drawSoon);
        if (revision) {
            batch.done.push({ ...one, revision });
            seen.set(one.path, revision);
        }
    } catch (refused) {
        if (refused.status === 412) batch.met.push(one);
        else batch.refusals.push(refused);
        if (FOR_ALL.includes(refused.status)) batch.refusals.push(...batch.waiting.splice(0).map(() => refused));
    }
    batch.sending.delete(one);
    batch.endedBytes += one.file.size;
    drawSoon();
    next();
}

function cancel(uploads) {
    const cancelled = new Set(uploads);
    batch.endedBytes += batch.waiting.reduce((sum, one) => sum + (cancelled.has(one) ? one.file.size : 0), 0);
    batch.waiting = batch.waiting.filter(one => !cancelled.has(one));
    uploads.forEach(one => one.stop.abort());
    draw();
}

function end() {
    const { done, met, refusals } = batch;
    batch = null;
    draw();
    const text =
        done.length === 1
            ? `${nameOf(done[0].path)} was ${done[0].before ? 'replaced; its previous version is in the history' : 'added'}.`
            : `${many(done.length, 'file')} were uploaded.`;
    if (done.length) say(told(text, { done, refusals }), () => takeBack(done));
    else if (refusals.length) say(sentence(refusals[0].message));
    if (met.length) ask(met);
}

async function takeBack(uploads) {
    const result = await each('Undoing uploads', '', uploads, async ({ path, before, revision }) => {
        await folder.undo(path, before, revision);
        seen.delete(path);
    });
    const { done } = result;
    const text =
        done.length === 1 ? `The upload of ${nameOf(done[0].path)} was undone.` : `${many(done.length, 'upload')} were undone.`;
    say(told(text, result));
}

const perSecond = speed => (speed ? `${size(speed)}/s` : '');

function line(one) {
    const { path, file, sent, isBroken } = one;
    const how = !batch.sending.has(one)
        ? 'waiting'
        : isBroken
          ? 'waiting for the node'
          : sent === file.size
            ? 'replicating'
            : `${Math.floor((100 * sent) / file.size)} % ${perSecond(one.speed.of(sent))}`;
    return html`<li>
        <span class="cut-off">${name(nameOf(path))}</span><small>${how}</small>
        <button class="quiet icon" aria-label="Cancel ${nameOf(path)}" @click=${() => cancel([one])}>${icon('close')}</button>
        <progress max=${file.size || 1} value=${sent} aria-label=${nameOf(path)}></progress>
    </li>`;
}

export function uploads() {
    if (!batch) return nothing;
    const { sending, waiting, files, bytes } = batch;
    const sent = [...sending].reduce((sum, one) => sum + one.sent, batch.endedBytes);
    const speed = [...sending].every(one => one.isBroken) ? 0 : batch.speed.of(sent);
    return html`<section class="going" aria-label="Uploads">
        <header>
            <p>
                <b>${count(files - sending.size - waiting.length)} of ${many(files, 'file')}</b>
                <small>${speed && sent < bytes ? `${perSecond(speed)}, ${span(1000 + (1000 * (bytes - sent)) / speed)} left` : size(bytes)}</small>
            </p>
            <button class="quiet" @click=${() => cancel([...sending, ...batch.waiting])}>Cancel all</button>
        </header>
        <progress max=${bytes || 1} value=${sent} aria-label="All files"></progress>
        <ol>
            ${[...sending, ...waiting.slice(0, SHOWN_MAX - sending.size)].map(line)}
        </ol>
    </section>`;
}

/** Asks whether to replace files that the user has not seen. */
async function ask(met) {
    const there = [];
    for (const directory of new Set(met.map(({ path }) => directoryOf(path)))) {
        const listing = await attempt(() => folder.list(directory));
        listing?.entries.forEach(entry => there.push({ ...entry, path: directory + entry.name }));
    }
    const found = met.map(one => ({ ...one, entry: there.find(entry => entry.path === one.path) }));
    const files = found.filter(({ entry }) => entry?.type !== 'directory');
    const replace = () => {
        close();
        files.forEach(({ path, entry }) => (entry ? seen.set(path, entry.revision) : seen.delete(path)));
        upload(files);
    };
    const keepBoth = () => {
        close();
        upload(met.map(({ path, file }) => ({ path: marked(path, 'uploaded'), file })));
    };
    open(
        () =>
            html`<h2 id="dialog-title">
                    ${met.length === 1 ? 'A file with this name already exists' : `${met.length} files already exist`}
                </h2>
                <ul class="met">
                    ${found.slice(0, 8).map(
                        ({ path, file, entry }) =>
                            html`<li>
                                <b class="filename">${nameOf(path)}</b>
                                <small
                                    >${entry ? html`existing: ${entry.type === 'directory' ? 'a directory' : size(entry.size)}${entry.modified ? `, ${moment(Date.parse(entry.modified))}` : ''}; ` : nothing}yours:
                                    ${size(file.size)}</small
                                >
                            </li>`,
                    )}
                </ul>
                <p>Replaced files are kept in the history.</p>
                <p class="acts">
                    <button class="main" @click=${keepBoth}>Keep both</button
                    >${files.length ? html`<button @click=${replace}>Replace</button>` : nothing}<button
                        @click=${close}
                    >
                        Do not upload
                    </button>
                </p>`,
    );
}

// ---- choosing and dropping ------------------------------------------------------------------------------------------

const chosen = directory => event => {
    const files = [...event.target.files].map(file => ({ path: directory + named(file.name), file }));
    event.target.value = '';
    upload(files);
};

export const chooser = (label, directory) =>
    html`<label class="button main ${hasMajority() ? '' : 'disabled'}"
        >${label}<input type="file" multiple ?disabled=${!hasMajority()} @change=${chosen(directory)}
    /></label>`;

const fileOf = entry =>
    new Promise((resolve, reject) => {
        entry.file(resolve, reject);
    });
const batchOf = reader =>
    new Promise((resolve, reject) => {
        reader.readEntries(resolve, reject);
    });

/** Lists a dropped directory recursively. */
async function filesIn(entry, directory) {
    const path = directory + named(entry.name);
    if (entry.isFile) return [{ path, file: await fileOf(entry) }];
    const found = [];
    const reader = entry.createReader();
    for (let batch = await batchOf(reader); batch.length; batch = await batchOf(reader)) {
        for (const child of batch) found.push(...(await filesIn(child, `${path}/`)));
    }
    return found;
}

/** @param directory returns the open directory, or null if the user may not add files */
export function acceptDrops(directory) {
    const mark = on => document.body.classList.toggle('dropping', on);
    const mayDrop = () => hasMajority() && directory() !== null;
    const isFiles = event => event.dataTransfer.types.includes('Files');
    addEventListener('dragover', event => {
        if (!isFiles(event)) return;
        event.preventDefault();
        event.dataTransfer.dropEffect = mayDrop() ? 'copy' : 'none';
        mark(mayDrop());
    });
    addEventListener('dragleave', event => {
        if (!event.relatedTarget) mark(false);
    });
    addEventListener('drop', async event => {
        if (!isFiles(event)) return;
        event.preventDefault();
        mark(false);
        if (!mayDrop()) return;
        const target = directory();
        const entries = [...event.dataTransfer.items].map(item => item.webkitGetAsEntry()).filter(Boolean);
        const found = await Promise.all(entries.map(entry => filesIn(entry, target)));
        upload(found.flat());
    });
}
