// Sends one file, and continues where the connection broke.
import { ask, get } from './api.js';
import * as folder from './folder.js';

const AGAIN_MILLIS = 2_000;
/** A dead connection reports no error. */
const STALLED_MILLIS = 30_000;
const COMPARED_BYTES_MAX = 256 << 20;
/** Attempts in a row that get no further although the node answers. */
const TRIES_MAX = 3;
const UNDECIDED = [0, 502, 503, 504];
const PRECONDITION_FAILED = 412;

const pause = () =>
    new Promise(resolve => {
        setTimeout(resolve, AGAIN_MILLIS);
    });

/**
 * @param upload `{path, file, before, stop}`; its `sent` and `isBroken` are kept current
 * @return the new revision; null if it was stopped
 */
export async function send(upload, onChange) {
    const { path, file, stop } = upload;
    const id = crypto.randomUUID();
    let offset = 0;
    for (let tries = 0, isRepeated = false; !stop.signal.aborted; isRepeated = true) {
        try {
            return await attempt(upload, id, offset, onChange);
        } catch (refused) {
            if (stop.signal.aborted) break;
            const arrived = isRepeated && refused.status === PRECONDITION_FAILED && (await revisionOf(path, file));
            if (arrived) return arrived;
            if (!UNDECIDED.includes(refused.status) || ++tries > TRIES_MAX || !(await isReadable(file))) throw refused;
        }
        upload.isBroken = true;
        onChange();
        const { received, wasAway } = await receivedOf(id, stop.signal);
        if (wasAway || received > offset) tries = 0;
        offset = received;
    }
    ask(`v1/uploads/${id}`, { method: 'DELETE' }).catch(() => {});
    return null;
}

async function attempt(upload, id, offset, onChange) {
    const { path, file, before, stop } = upload;
    const stalled = new AbortController();
    let timer = 0;
    const onSent = bytes => {
        Object.assign(upload, { sent: offset + bytes, isBroken: false });
        clearTimeout(timer);
        // After the last byte the nodes may take long to agree.
        if (upload.sent < file.size) timer = setTimeout(() => stalled.abort(), STALLED_MILLIS);
        onChange();
    };
    onSent(0);
    try {
        return await folder.put(path, file.slice(offset), before, {
            onSent,
            headers: { 'Lockstep-Upload': id, 'Lockstep-Offset': offset },
            signal: AbortSignal.any([stop.signal, stalled.signal]),
        });
    } finally {
        clearTimeout(timer);
    }
}

/** Waits until the node answers again. */
async function receivedOf(id, signal) {
    for (let wasAway = false; !signal.aborted; wasAway = true) {
        await pause();
        try {
            return { ...(await get(`v1/uploads/${id}`, { signal })), wasAway };
        } catch (refused) {
            if (!UNDECIDED.includes(refused.status ?? 0)) throw refused;
        }
    }
    return { received: 0 };
}

const isReadable = file =>
    file
        .slice(0, 1)
        .arrayBuffer()
        .catch(() => false);

/** The current revision, if it has the bytes of the file: only the answer to an earlier attempt was lost. */
async function revisionOf(path, file) {
    const [latest] = (await folder.history(path, 1).catch(() => null))?.revisions ?? [];
    if (!latest?.current || latest.size !== file.size || file.size > COMPARED_BYTES_MAX) return null;
    const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', await file.arrayBuffer()));
    return latest.digest.endsWith([...digest].map(one => one.toString(16).padStart(2, '0')).join(''))
        ? latest.revision
        : null;
}
