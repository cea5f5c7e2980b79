// Reads and changes the files of the folder.
import { ask, get, post, Refused, send } from './api.js';
import { address } from './format.js';
import { isStreamed, kindOf } from './kinds.js';
import { changedHere, state } from './state.js';

const TEXT_BYTES_MAX = 256 << 10;
const IMAGE_BYTES_MAX = 32 << 20;
const CONTENTS_MAX = 12;
const LINE_FEED = 10;
const NO_TEXT = { why: 'This kind of file cannot be shown here. Download it to open it.' };

/** Encodes a path without its trailing slash. */
export const pathIn = path => address(path.replace(/\/$/, ''));

/** Builds an API URL. Without a quorum, it requests a local read. */
export function url(resource, path, parameters = {}) {
    const query = new URLSearchParams(parameters);
    if (state.cluster?.verdict.kind === 'minority') query.set('consistency', 'local');
    return `v1/${resource}${path && '/'}${pathIn(path)}${query.size ? '?' : ''}${query}`;
}

const only = revision => (revision ? { 'If-Match': `"${revision}"` } : {});
const NOTHING_THERE = { 'If-None-Match': '*' };

/** @param at the log index of an earlier time */
export const list = (path, at, excerpt) => get(url('list', path, { ...(at && { at }), ...excerpt }));
/** Returns whether the user may add files to a directory. */
export const mayAdd = async path => (await get(url('me', path))).mayAdd;
export const logIndex = async () => (await get('v1/changes')).index;
export const history = (path, limit) => get(url('history', path, { limit }));
export const download = (path, revision, at, more) =>
    url('files', path, { ...(revision && { revision }), ...(at && { at }), ...more });
export const search = (text, limit = 12) => get(`v1/search?${new URLSearchParams({ q: text, limit })}`);
export const deletedBelow = async path => (await get(url('list', path, { deleted: true }))).deleted;
/** Returns the time of the last change up to a log index. */
export const timeOf = async index =>
    Date.parse((await get(`v1/journal?before=${Number(index) + 1}&limit=1`)).changes[0]?.time ?? 0);
/** Lists the deletions below a directory, newest first. */
export const deletions = (path, limit) => get(url('deleted', path, { limit }));

/** @param current the revision that the user saw, or null if the file did not exist */
export async function restore(path, revision, current) {
    const restored = await post(
        `v1/restore/${address(path)}${revision ? `?revision=${revision}` : ''}`,
        {},
        current === null ? NOTHING_THERE : only(current),
    );
    changedHere(path);
    return restored.revision;
}

export async function remove(path, current) {
    await ask(`v1/files/${address(path)}`, { method: 'DELETE', headers: only(current) });
    changedHere(path);
}

/** Replaces only the revision `current`. Without `current`, the file must not exist. */
export async function put(path, file, current, { onSent = () => {}, headers, signal } = {}) {
    const tag = await send(
        `v1/files/${address(path)}`,
        file,
        { ...(current ? only(current) : NOTHING_THERE), ...headers },
        onSent,
        signal,
    );
    changedHere(path);
    return tag.replaceAll('"', '');
}

export async function move(path, to) {
    await post(`v1/move/${address(path)}`, { to });
    changedHere(path);
}

/** Copies a file, or a directory without its entries. */
export async function copy(path, to) {
    await post(`v1/copy/${address(path)}`, { to });
    changedHere(to);
}

/** Lists a directory recursively, with directories before their entries. */
export async function everything(path) {
    const lines = (await (await ask(url('entries', path))).text()).split('\n');
    return lines.filter(Boolean).map(line => JSON.parse(line));
}

export async function makeDirectory(path) {
    await ask(`v1/directories/${address(path)}`, { method: 'PUT' });
    changedHere(path);
}

/** @param seen the log index of the listing; entries changed later are kept */
export async function removeDirectory(path, seen) {
    let response;
    do response = await ask(`v1/directories/${address(path)}?until=${seen}`, { method: 'DELETE' });
    while (response.status === 202);
    changedHere(path);
}

/**
 * Rewinds a directory or a file to an earlier time.
 *
 * @param wish `{to, node, keepNew}`
 * @param onDone gets the number of finished files and the total
 * @param query the parameters that limit the rewind to some changes
 * @return `{done, of, left, back}`: the numbers of changes, the first skipped files, and the request that undoes only this rewind
 */
export async function rewind(path, wish, onDone = () => {}, query = null) {
    const response = await ask(`v1/rewind${path && '/'}${pathIn(path)}${query ? `?${new URLSearchParams(query)}` : ''}`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ ...wish, plan: false }),
    });
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    let last = {};
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
        const lines = (rest + part.value).split('\n');
        rest = lines.pop();
        for (const line of lines.filter(Boolean)) {
            last = JSON.parse(line);
            onDone(last.done, last.of ?? last.done);
        }
    }
    if (rest.trim()) last = JSON.parse(rest);
    if (last.error || !last.undo)
        throw new Refused(0, last.error ?? 'The rewind was interrupted. Check the files and try again.');
    changedHere(path);
    if (last.olderImages?.length) (await import('./images.js')).warn(last.olderImages);
    return { done: last.done, of: last.of, left: last.left, olderImages: last.olderImages, back: { to: String(last.undo), now: await logIndex(), keepNew: false } };
}

export const checkImage = async (path, at) => (await import('./images.js')).check(path, download(path, null, at));

/** Restores the previous revision, or deletes the file if it had none. */
export const undo = (path, before, current) => (before ? restore(path, before, current) : remove(path, current));

// ---- contents -------------------------------------------------------------------------------------------------------

const contents = new Map();

/** Returns `{text, encoding}`, the URL of an `image`, or `why` the revision cannot be shown. */
export function content(path, revision, bytes, at) {
    const key = `${revision} ${path}`;
    const shown =
        contents.get(key) ??
        read(path, revision, bytes, at).catch(refused => {
            contents.delete(key);
            return { why: refused.message };
        });
    contents.delete(key);
    contents.set(key, shown);
    if (contents.size > CONTENTS_MAX) {
        const [[oldest, unused]] = contents;
        contents.delete(oldest);
        unused.then(({ image }) => image && URL.revokeObjectURL(image));
    }
    return shown;
}

async function read(path, revision, bytes, at) {
    const isPicture = kindOf(path) === 'picture';
    if (isStreamed(path)) return NO_TEXT;
    if (bytes > (isPicture ? IMAGE_BYTES_MAX : TEXT_BYTES_MAX)) return { why: 'This file is too large to show here.' };
    const response = await ask(download(path, !at && revision, at, isPicture && { show: true }));
    return isPicture
        ? { image: URL.createObjectURL(await response.blob()) }
        : decoded(new Uint8Array(await response.arrayBuffer()));
}

/** Reads the next lines of a long text. `before` is the previous result. */
export async function nextLines(address, size, before = { parts: [], bytes: 0 }) {
    const headers = { Range: `bytes=${before.bytes}-${before.bytes + TEXT_BYTES_MAX - 1}` };
    const all = new Uint8Array(await (await ask(address, { headers })).arrayBuffer());
    const isWhole = before.bytes + all.length >= size || before.encoding === 'utf-16le' || isWide(all);
    // Do not cut an overlong line inside a UTF-8 character.
    const end = isWhole ? all.length : all.lastIndexOf(LINE_FEED) + 1 || all.findLastIndex(one => one >> 6 !== 2);
    const { text, encoding, why } = decoded(all.subarray(0, end), before.encoding === 'utf-16le');
    return why ? { why } : { parts: [...before.parts, text], encoding, bytes: before.bytes + end };
}

const isWide = bytes => bytes[0] === 0xff && bytes[1] === 0xfe;

/** Decodes a text. Invalid UTF-8 is tried as Windows-1252, which has no byte order mark. */
function decoded(bytes, isKnownWide) {
    for (const encoding of isKnownWide || isWide(bytes) ? ['utf-16le'] : ['utf-8', 'windows-1252']) {
        try {
            const text = new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
            return /[\0-\x08\x0e-\x1a\x1c-\x1f\x81\x8d\x8f\x90\x9d]/.test(text)
                ? NO_TEXT
                : { text, encoding };
        } catch {
            // Try the next encoding.
        }
    }
    return NO_TEXT;
}
