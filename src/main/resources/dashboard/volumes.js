// The Volumes screen, which shows the size of each container volume and which containers have mounted it.
import { html, nothing } from './lit-html.js';
import { link, many, moment, size } from './format.js';
import { command, ifAdministrator, name } from './parts.js';
import { sentence } from './dialog.js';
import { calmly, draw } from './state.js';
import { ask } from './api.js';
import * as folder from './folder.js';

const RECORDS = 'volumes/.records/';
const NOT_FOUND = 404;
/** Names are validated because they appear in a shell command, and anybody who may write can create a record. */
const RECORD_NAME = /^([A-Za-z0-9][\w.-]*(?:\/[A-Za-z0-9][\w.-]*)?)\.json$/;

let volumes = null;
let problem = null;
/** A cache of the volume records that were read, keyed by revision and name. */
let records = new Map();

const orNothing = fallback => refused => {
    if (refused.status !== NOT_FOUND) throw refused;
    return fallback;
};

const entriesOf = async path => (await folder.list(path).catch(orNothing({ entries: [] }))).entries;

/** Reads the record of a volume. Returns null if the file is not a valid record. */
async function readRecord(volume) {
    const text = await ask(folder.download(`${RECORDS}${volume}.json`)).then(answer => answer.text(), orNothing(''));
    try {
        const { state, uses } = JSON.parse(text);
        return { state, uses: uses.map(({ node, user }) => ({ node: String(node), user: String(user) })) };
    } catch {
        return null;
    }
}

/**
 * @param prefix empty for Docker volumes, or a Kubernetes namespace followed by a slash
 * @param kept collects the records that still exist, which become the new cache
 */
async function readBelow(prefix, kept) {
    const [files, directories] = await Promise.all([entriesOf(RECORDS + prefix), entriesOf(`volumes/${prefix}`)]);
    const totals = new Map(directories.map(entry => [prefix + entry.name, entry]));
    const found = await Promise.all(
        files.map(async file => {
            if (file.type === 'directory') return prefix ? [] : readBelow(`${file.name}/`, kept);
            const volume = (prefix + file.name).match(RECORD_NAME)?.[1];
            if (!volume) return [];
            const key = `${file.revision} ${volume}`;
            const record = records.has(key) ? records.get(key) : await readRecord(volume);
            kept.set(key, record);
            return record ? [{ ...record, volume, total: totals.get(volume), file }] : [];
        }),
    );
    return found.flat();
}

let lastRead = 0;

async function read() {
    const mine = ++lastRead;
    const kept = new Map();
    try {
        const found = await readBelow('', kept);
        if (mine !== lastRead) return;
        [volumes, records, problem] = [found.sort((a, b) => (a.volume < b.volume ? -1 : 1)), kept, null];
    } catch (refused) {
        if (mine === lastRead) problem = sentence(refused.message);
    }
    draw();
}

export const open = read;

const readAgain = calmly(read);

export function changed(changes) {
    if (changes.some(({ path }) => path.startsWith('volumes/'))) readAgain();
}

const history = volume =>
    html`<a href=${link('history', `volumes/${volume}/`)} aria-label="History of ${volume}">History</a>`;

const use = ({ node, user }) =>
    html`<li>${name(user)} <span class="soft">on</span> <a href=${link('nodes', node)}>${name(node)}</a></li>`;

const users = ({ state, uses }) =>
    uses.length
        ? html`<ol>${uses.map(use)}</ol>`
        : html`<span class="soft">${state === 'REMOVING' ? 'nobody; it is being removed' : 'nobody'}</span>`;

/** The size can be missing, because the node counts the files of a directory only if that is quick. */
const totalOf = total =>
    total?.size == null
        ? html`<span class="soft">not counted</span>`
        : html`${size(total.size)}<small>${many(total.files, 'file')}</small>`;

const row = one =>
    html`<tr>
        <th scope="row">
            <a class="filename" data-row href=${link('files', `volumes/${one.volume}/`)}>${name(one.volume)}</a>
        </th>
        <td class="n">${totalOf(one.total)}</td>
        <td class="filename">${users(one)}</td>
        <td class="n">${history(one.volume)}</td>
    </tr>`;

const table = live =>
    html`<table class="rows">
        <thead>
            <tr>
                <th scope="col">Volume</th>
                <th scope="col" class="n">Size</th>
                <th scope="col">Used by</th>
                <td></td>
            </tr>
        </thead>
        <tbody>
            ${live.map(row)}
        </tbody>
    </table>`;

const removedLine = ({ volume, file }) =>
    html`<li>
        <a class="filename" data-row href=${link('history', `volumes/${volume}/`)}
            >${name(volume)}<small>removed ${moment(Date.parse(file.modified))} by ${file.node}</small></a
        >${ifAdministrator(command(`lockstep volumes restore ${volume}`))}
    </li>`;

const removedOnes = removed =>
    html`<h2 id="removed-title">Removed</h2>
        <ol class="versions" aria-labelledby="removed-title">
            ${removed.map(removedLine)}
        </ol>`;

export function view() {
    const live = volumes?.filter(one => one.state !== 'REMOVED') ?? [];
    const removed = volumes?.filter(one => one.state === 'REMOVED') ?? [];
    return html`<section>
        <header><h1>${!volumes ? 'Volumes' : live.length ? many(live.length, 'volume') : 'No volumes'}</h1></header>
        ${problem ? html`<p class="hint">${problem}</p>` : nothing} ${live.length ? table(live) : nothing}
        ${removed.length ? removedOnes(removed) : nothing}
    </section>`;
}
