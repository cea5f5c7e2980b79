// A mock node that serves the dashboard and answers its requests with recorded responses.
import { createServer } from 'node:http';
import { readFileSync } from 'node:fs';
import { extname, join } from 'node:path';

const HERE = import.meta.dirname;
const PAGES = join(HERE, '../../main/resources/dashboard');
const LIBRARY = join(HERE, '../../../target/classes/dashboard');
const TYPES = {
    '.html': 'text/html;charset=utf-8',
    '.js': 'text/javascript;charset=utf-8',
    '.css': 'text/css;charset=utf-8',
    '.svg': 'image/svg+xml',
};
const POLICY =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; connect-src 'self'; media-src 'self'; frame-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

const json = file => JSON.parse(readFileSync(join(HERE, file), 'utf8'));
const folder = json('folder.json');

/** Searches like a real node: every word must occur in the path, and at least one word in the file name. */
function search(text) {
    const words = text.toLowerCase().split(/[\s/]+/);
    return folder.names.filter(({ path }) => {
        const whole = path.toLowerCase();
        return words.every(word => whole.includes(word)) && words.some(word => whole.split('/').pop().includes(word));
    });
}

/** Generates a timeline that has more changes during working hours than at night, and two large deletions. */
function timeline(number) {
    const buckets = Array.from({ length: number }, (_, i) => {
        const isWork = i % 24 > 8 && i % 24 < 18;
        return {
            made: isWork ? (i * 37) % 90 : (i * 7) % 4,
            edited: isWork ? (i * 53) % 160 : (i * 5) % 9,
            deleted: i === number - 1 ? 1204 : i === number - 30 ? 96 : i % 7 ? 0 : (i * 11) % 14,
        };
    });
    return { buckets, deletions: folder.largest };
}

/** The most recent changes, which all belong to one deletion. */
const lastChanges = length => ({
    index: 184000,
    changes: Array.from({ length }, (_, i) => ({
        index: 183960 - length + i,
        time: '2026-03-18T09:00:00.000Z',
        node: 'web2',
        what: 'deleted',
        path: `archive/scan-${i}.tif`,
        from: null,
        type: 'file',
        size: 5,
    })),
});

/** Generates 24 hours of activity, with more changes during working hours. */
function trends(now) {
    const firstMinute = Math.floor(now / 60_000) - 1439;
    const changes = Array.from({ length: 1440 }, (_, i) => (i * 37) % ((firstMinute + i) % 1440 > 480 && (firstMinute + i) % 1440 < 1080 ? 41 : 3));
    return {
        firstMinute,
        changes,
        sentBytes: changes.map((one, i) => one * (i % 97 ? 40_000 : 2e6)),
        lag: changes.map((_, i) => (i % 331 ? 0 : 12 + (i % 40))),
        historyBytes: changes.map((_, i) => 3e9 + i * 1e6),
    };
}

const journal = [
    ['10:20', 'edited', 'team/price-list.csv', 'studio', 'alice'],
    ['10:02', 'moved', 'team/handbook.md', 'web1', 'bob', 'handbook.md'],
    ['09:30', 'created', `team/${'a very long name '.repeat(12)}.pdf`, 'web2', null],
].map(([time, what, path, node, who, from], i) => ({ index: 184219 - i, time: `2026-03-18T${time}:00Z`, what, path, node, who, from, type: 'file' }));

export class RecordedNode {
    /** The simulated state: the name of a file in `answers`, or `lost`, or `signed-out`. */
    state = 'well';
    role = 'admin';
    /** The paths for which the next PUT fails with 412, as if the file had another revision. */
    taken = new Set();
    /** The modifying requests that were received, each as `METHOD URL CONDITION BODY`. */
    orders = [];
    /** Whether rewinds fail with 410, as if the history had been pruned. */
    forgotten = false;
    /** The number of upcoming plan requests that fail with 409, as if another user were planning a rewind. */
    busy = 0;
    /** The databases that a rewind delivers in an older state. */
    olderImages = [];
    /** The response of `/v1/state`, which is the same for every path. */
    servers = [];
    /** The number of files in the latest deletion. */
    deletedFiles = 60;
    /** The field `findings` of `/v1/cluster`. */
    findings;
    /** Further lines below the verdict. */
    also = [];
    /** The total number of event streams that have been opened. */
    listeners = 0;
    #streams = new Set();

    async start() {
        this.server = createServer((request, response) => this.#answer(request, response));
        await new Promise(resolve => {
            this.server.listen(0, '127.0.0.1', resolve);
        });
        return `http://127.0.0.1:${this.server.address().port}`;
    }

    stop() {
        this.server.close();
        this.server.closeAllConnections();
    }

    cluster() {
        const recorded = json(`answers/${this.state}.json`);
        recorded.verdict.also.push(...this.also);
        return { ...recorded, findings: this.findings };
    }

    /** Sends an event to all connected pages. */
    send(event, data) {
        this.#streams.forEach(stream =>
            stream.write(`event: ${event}\nid: ${data.index ?? 0}\ndata: ${JSON.stringify(data)}\n\n`),
        );
    }

    #answer(request, response) {
        const { url, method } = request;
        if (!url.startsWith('/v1/')) this.#page(url === '/' ? '/index.html' : url, response);
        else if (this.state === 'lost') request.destroy();
        else if (this.state === 'signed-out') this.#json(response, 401, { error: 'sign in' });
        else if (url === '/v1/events') this.#events(response);
        else if (method === 'GET') this.#read(url, response);
        else this.#change(request, response);
    }

    #page(name, response) {
        const directory = /^\/(lit-html|marked|diff)/.test(name) ? LIBRARY : PAGES;
        response.writeHead(200, {
            'Content-Type': TYPES[extname(name)],
            'Content-Security-Policy': POLICY,
            'X-Content-Type-Options': 'nosniff',
        });
        response.end(readFileSync(join(directory, name)));
    }

    #json(response, status, value, headers = {}) {
        response.writeHead(status, { 'Content-Type': 'application/json;charset=utf-8', ...headers });
        response.end(JSON.stringify(value));
    }

    #read(url, response) {
        const { pathname, searchParams } = new URL(url, 'http://node');
        if (pathname.startsWith('/v1/me')) {
            this.#json(response, 200, { name: 'alice', role: this.role, mayAdd: this.role !== 'read', readOnly: null });
            return;
        }
        if (pathname === '/v1/trends') {
            this.#json(response, 200, trends(this.cluster().now));
            return;
        }
        if (pathname.startsWith('/v1/state/')) {
            this.#json(response, 200, { servers: this.servers });
            return;
        }
        if (pathname === '/v1/journal' && searchParams.get('limit') !== '1') {
            const { what, before = Infinity, limit } = Object.fromEntries(searchParams);
            const all = [...journal, ...lastChanges(this.deletedFiles).changes.toReversed()];
            this.#json(response, 200, { changes: all.filter(one => one.index < before && (!what || one.what === what)).slice(0, limit) });
            return;
        }
        const found =
            pathname === '/v1/cluster' 
                ? this.cluster()
                : searchParams.has('last') && this.state !== 'first'
                  ? lastChanges(Math.min(this.deletedFiles, Number(searchParams.get('last'))))
                  : pathname === '/v1/search'
                    ? { index: 184220, found: search(searchParams.get('q')) }
                    : pathname.startsWith('/v1/timeline')
                      ? timeline(Number(searchParams.get('buckets')))
                      : folder[
                            url
                                .replace(/([?&])(limit=\d+|consistency=local)/g, '$1')
                                .replace(/[?&]+$/, '')
                                .replace(/\/$/, '')
                        ];
        if (typeof found === 'string') {
            response.writeHead(200, {
                'Content-Type': 'application/octet-stream',
                'Content-Disposition': 'attachment',
            });
            response.end(Buffer.from(found, url.includes('windows') ? 'latin1' : 'utf8'));
        } else if (found) this.#json(response, 200, found);
        else this.#json(response, 404, { error: `nothing is recorded for ${url}` });
    }

    #events(response) {
        response.writeHead(200, { 'Content-Type': 'text/event-stream' });
        this.#streams.add(response);
        this.listeners++;
        response.on('close', () => this.#streams.delete(response));
        const cluster = this.cluster();
        this.send('cluster', cluster);
        if (this.state === 'first') return;
        this.send('commits', folder.commits);
        const second = Math.floor(cluster.now / 1000);
        const end = cluster.verdict.kind === 'minority' ? cluster.verdict.since : Infinity;
        const lastMinute = {};
        for (let ago = 59; ago >= 0; ago--) {
            const entries = [0, 0, 3, 4, 0, 2, 900, 5, 0, 0, 4][(ago * 7) % 11];
            const placing = cluster.nodes
                .filter(node => node.answers || (second - ago) * 1000 < node.heard)
                .filter(() => (second - ago) * 1000 < end);
            if (entries && placing.length) lastMinute[second - ago] = entries;
            if (entries)
                this.send('pulse', {
                    lastMinute,
                    second: second - ago,
                    placed: Object.fromEntries(placing.map(node => [node.node, entries])),
                });
        }
    }

    async #change(request, response) {
        const { method, url, headers } = request;
        const body = Buffer.concat(await request.toArray()).toString();
        const condition = headers['if-match']
            ? `over ${headers['if-match'].replaceAll('"', '')}`
            : headers['if-none-match']
              ? 'if nothing is there'
              : '';
        this.orders.push(
            [method, url, condition, method === 'PUT' ? '' : body.replace(/^{}$/, '')].filter(Boolean).join(' '),
        );
        if (this.taken.delete(url)) this.#json(response, 412, { error: 'something else is there' });
        else if (url.startsWith('/v1/rewind')) this.#rewind(JSON.parse(body), url === '/v1/rewind', response);
        else
            this.#json(
                response,
                200,
                folder[url] ?? {
                    done: true,
                    path: 'a.txt',
                    revision: '184300.0',
                    same: true,
                    trees: [],
                    unreached: [],
                    deep: [],
                },
                { ETag: '"184300.0"' },
            );
    }

    #rewind(wish, isWhole, response) {
        if (this.forgotten) {
            this.#json(response, wish.to === 'deletion' ? 404 : 410, { error: 'the changes since then are not known any more' });
            return;
        }
        if (wish.plan) {
            this.orders.pop();
            if (this.busy) {
                this.busy--;
                this.#json(response, 409, { error: 'another rewind is being planned' });
                return;
            }
            this.#json(response, 200, wish.to === 'deletion' ? { ...folder.plan, back: 9, lost: 0 } : folder.plan);
            return;
        }
        response.writeHead(200, { 'Content-Type': 'application/x-ndjson' });
        response.write('{"done":400,"of":1714}\n{"done":1400,');
        response.write('"of":1714}\n');
        const left = isWhole ? [{ path: 'site/new.html', reason: 'changed meanwhile' }] : [];
        response.end(`${JSON.stringify({ done: 1714 - left.length, of: 1714, left, undo: 184240, olderImages: this.olderImages })}\n`);
    }
}
