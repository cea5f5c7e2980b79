// Uploads files, a few at a time. An upload replaces only a revision that the user has seen.
import { html, nothing } from './lit-html.js';
import { count, many, named, nameOf, size, span } from './format.js';
import { attempt, say, sentence } from './dialog.js';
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
export function upload(files) {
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
    if (met.length) import('./existing.js').then(({ ask }) => ask(met));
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

// ---- choosing and dropping ------------------------------------------------------------------------------------------

const chosen = directory => event => {
    const files = [...event.target.files].map(file => ({ path: directory + named(file.webkitRelativePath || file.name), file }));
    event.target.value = '';
    upload(files);
};

export const chooser = (label, directory, isTree = false) =>
    html`<label class="button ${isTree ? '' : 'main'} ${hasMajority() ? '' : 'disabled'}"
        >${label}<input type="file" multiple ?webkitdirectory=${isTree} ?disabled=${!hasMajority()} @change=${chosen(directory)}
    /></label>`;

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
        const { filesIn } = await import('./dropped.js');
        const found = (await Promise.all(entries.map(entry => filesIn(entry, target)))).flat();
        upload(found.filter(({ file }) => file));
        for (const { path } of found.filter(({ file }) => !file)) await attempt(() => folder.makeDirectory(path));
    });
}
