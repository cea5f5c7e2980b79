// Tests everyday file operations in the dashboard against a real node.
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import assert from 'node:assert/strict';
import { freeAddress, RealNode } from './node.js';
import { browser, close, everywhere, inWholeBrowser, open, said, test } from './tools.js';

/** The number of files in the large test tree, and in the largest directory of that tree. */
const [MANY, IN_ONE] = (process.env.FILES ?? '12000,10500').split(',').map(Number);

const MANUAL = join(import.meta.dirname, '../../../docs');

const real = new RealNode();
/** Defines a test. The node is started when the first test needs it. */
const task = (fact, check) =>
    test(`day: ${fact}`, async () => {
        if (!real.process) await real.start();
        await check();
    });
const sync = () => real.sync();
const inFolder = path => join(real.folder, path);
const names = path => readdirSync(inFolder(path)).sort();
const visit = address => open(address, real.address);
const report = text => console.log(`        ${text}`);

function write(files) {
    for (const [path, bytes] of Object.entries(files)) {
        mkdirSync(dirname(inFolder(path)), { recursive: true });
        writeFileSync(inFolder(path), bytes);
    }
}

const letters = directory => write(Object.fromEntries([...'abcde'].map(one => [`${directory}/${one}.txt`, one])));

async function press(page, keys) {
    for (const key of keys.split(' ')) await page.keyboard.press(key);
}

async function done(page, text) {
    await said(page).getByText(text).waitFor();
    sync();
}

const undo = async (page, text) => {
    await said(page).getByRole('button', { name: 'Undo' }).click();
    await done(page, text);
};

const focusIsAt = (page, text) => page.waitForFunction(wanted => document.activeElement.textContent === wanted, text);

async function unpacked(page, act) {
    const [download] = await Promise.all([page.waitForEvent('download'), act()]);
    const lines = execFileSync('unzip', ['-Z1', await download.path()], { encoding: 'utf8' });
    return [download.suggestedFilename(), ...lines.trim().split('\n').sort()];
}

/** A TCP proxy between the browser and the node, which can simulate a network failure. */
class Link {
    isDown = false;
    /** The connection breaks when this many bytes have been sent to the node. */
    breaksAt = Infinity;
    bytes = 0;
    #sockets = new Set();

    async start() {
        this.server = createServer(near => {
            const far = connect(new URL(real.address).port, '127.0.0.1');
            for (const [from, to] of [[near, far], [far, near]]) {
                this.#sockets.add(from);
                from.on('error', () => {}).on('close', () => to.destroy()).pipe(to);
            }
            near.on('data', part => {
                this.bytes += part.length;
                if (this.bytes >= this.breaksAt) this.cut();
            });
            if (this.isDown) near.destroy();
        }).listen(0, '127.0.0.1');
        await once(this.server, 'listening');
        return `http://127.0.0.1:${this.server.address().port}`;
    }

    cut() {
        [this.isDown, this.breaksAt] = [true, Infinity];
        this.#sockets.forEach(socket => socket.destroy());
    }
}

async function list() {
    await task('several files are downloaded, moved, copied and deleted by mouse', async () => {
        letters('mouse');
        letters('mouse/old');
        sync();
        const page = await visit('files/mouse/');
        const bar = name => page.getByRole('group', { name: 'Actions for the selection' }).getByRole('button', { name });
        await page.getByLabel('Select old').check();
        await page.getByLabel('Select b.txt').click({ modifiers: ['Shift'] });
        await everywhere(page, 'day-chosen');
        const inside = [...'abcde'].map(one => `old/${one}.txt`);
        assert.deepEqual(await unpacked(page, () => bar('Download as ZIP').click()), ['mouse.zip', 'a.txt', 'b.txt', 'old/', ...inside]);

        await bar('Copy').click();
        await page.getByRole('button', { name: 'Copy here' }).click();
        await done(page, '3 items were copied to mouse.');
        assert.deepEqual(names('mouse/old (copy)'), names('mouse/old'));
        assert.equal(readFileSync(inFolder('mouse/b (copy).txt'), 'utf8'), 'b');
        await undo(page, 'Undone.');
        assert.equal(names('mouse').length, 6);

        await bar('Delete').click();
        await page.getByRole('dialog').getByRole('button', { name: 'Delete 3 items' }).click();
        await done(page, '3 items were deleted.');
        assert.deepEqual(names('mouse'), ['c.txt', 'd.txt', 'e.txt']);
        await undo(page, '3 items were restored.');
        assert.equal(names('mouse/old').length, 5);

        await page.getByRole('link', { name: 'old', exact: true }).waitFor();
        await page.getByRole('link', { name: 'e.txt' }).click({ button: 'right' });
        await everywhere(page, 'day-menu');
        await page.getByRole('menuitem', { name: 'Move' }).click();
        await page.getByRole('dialog').getByRole('button', { name: 'old' }).click();
        await everywhere(page, 'day-move');
        await page.getByRole('button', { name: 'Move here' }).click();
        await said(page).getByText('mouse/old/e.txt is there already.').waitFor();
        await close(page);
    });

    await task('files are previewed, renamed, moved, downloaded and deleted by keyboard', async () => {
        letters('keys/inner');
        sync();
        const page = await visit('files/keys/');
        await press(page, 'ArrowDown Enter');
        await focusIsAt(page, 'a.txt');
        await press(page, 'Enter');
        await page.getByRole('heading', { name: 'a.txt' }).waitFor();
        await press(page, 'ArrowRight');
        await page.getByRole('heading', { name: 'b.txt' }).waitFor();
        await press(page, 'Escape');
        await page.waitForURL('**/inner/');
        await focusIsAt(page, 'b.txt');
        await press(page, 'F2');
        await page.keyboard.type('x/y');
        await press(page, 'Enter');
        assert.match(await page.locator('dialog input').evaluate(field => field.validationMessage), /cannot contain a slash/);
        await press(page, 'Backspace Backspace Enter');
        await done(page, 'b.txt was renamed to x.txt.');
        await page.getByRole('link', { name: 'x.txt' }).waitFor();

        await press(page, 'ArrowDown Home Space Shift+ArrowDown m');
        await page.keyboard.type('new');
        await press(page, 'Enter');
        await done(page, '2 files were moved to new.');
        assert.deepEqual(names('keys/inner/new'), ['a.txt', 'c.txt']);
        await page.getByRole('link', { name: 'new' }).waitFor();

        await press(page, 'f');
        await page.keyboard.type('TXT');
        await press(page, 'Enter Control+a');
        assert.deepEqual(await unpacked(page, () => press(page, 'd')), ['inner.zip', 'd.txt', 'e.txt', 'x.txt']);
        await press(page, 'Delete Enter');
        await done(page, '3 files were deleted.');
        assert.deepEqual(names('keys/inner'), ['new']);
        await press(page, 'Backspace');
        await focusIsAt(page, 'inner');
        await close(page);
    });

    await task('every row of a large directory can be reached by scrolling', async () => {
        for (let i = 0; i < MANY; i++) write({ [i < IN_ONE ? `large/one/photo ${i}.jpg` : `large/${i % 90}/${i}`]: `${i}` });
        sync();
        const page = await visit('files/large/');
        const started = Date.now();
        await page.evaluate(() => location.assign('#files/large/one/'));
        await page.getByRole('link', { name: 'photo 0.jpg' }).waitFor();
        const first = Date.now() - started;
        await page.getByText(/^10.500 names$/).waitFor();
        report(`${MANY} files: first rows after ${first} ms, all ${IN_ONE} after ${Date.now() - started} ms`);
        await press(page, 'End');
        await focusIsAt(page, `photo ${IN_ONE - 1}.jpg`);
        await page.getByRole('link', { name: `photo ${IN_ONE - 1}.jpg` }).click({ trial: true });
        const { seen, slowest } = await page.evaluate(scrollThrough);
        report(`the slowest step of scrolling took ${slowest.toFixed(0)} ms`);
        assert.equal(seen, IN_ONE);
        assert.ok((await page.locator('.entries tr').count()) < 100);
        await page.getByRole('searchbox', { name: 'Filter' }).fill('10499');
        await page.getByText(/^1 of 10.500 names$/).waitFor();
        await close(page);
    });
}

/** Runs in the page. Scrolls through the list, and counts the names that were visible in the window. */
async function scrollThrough() {
    const seen = new Set();
    let slowest = 0;
    for (let top = 0; top < document.body.scrollHeight; top += innerHeight - 200) {
        const started = performance.now();
        scrollTo(0, top);
        await new Promise(requestAnimationFrame);
        slowest = Math.max(slowest, performance.now() - started);
        for (const link of document.querySelectorAll('.entries .filename')) {
            const { y } = link.getBoundingClientRect();
            if (y > 100 && y < innerHeight) seen.add(link.title);
        }
    }
    return { seen: seen.size, slowest };
}

/** Runs in the page. Records a short WebM video and returns its bytes. */
async function film() {
    const canvas = document.createElement('canvas');
    const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: 'video/webm' });
    const recorded = new Promise(resolve => {
        recorder.ondataavailable = resolve;
    });
    recorder.start();
    for (let i = 0; i < 60; i++) {
        Object.assign(canvas.getContext('2d'), { fillStyle: `hsl(${i * 6} 60% 50%)` }).fillRect(0, 0, 300, 150);
        await new Promise(requestAnimationFrame);
    }
    recorder.stop();
    return [...new Uint8Array(await (await recorded).data.arrayBuffer())];
}

const MARKDOWN = `\ufeff# Opening hours\r
\r
We are **open** on *weekdays* &amp; Saturdays. See [the log](4%20long.log) or [this](javascript:alert(1)).\r
\r
<script>alert(2)</script><img src=x onerror=alert(3)>\r
\r
- [x] one\r
- two\r
\r
| day | until |\r
|---|--:|\r
| Monday | 18:00 |\r
`;

async function previews() {
    await task('documents, videos and long texts open in the full-window viewer', () => inWholeBrowser(async whole => {
        const maker = await whole.newPage();
        await maker.setContent('<h1>An offer</h1><p>Twelve lamps.</p>');
        const lines = Array.from({ length: 20_000 }, (_, i) => `Zeile ${i}: größer\n`).join('');
        write({ 'look/1 offer.pdf': await maker.pdf(), 'look/2 hours.md': MARKDOWN, 'look/4 long.log': lines });
        write({ 'look/3 film.webm': Buffer.from(await maker.evaluate(film)) });
        await maker.close();
        sync();
        const page = await open('files/look/', real.address, whole);
        const viewer = page.getByRole('dialog');
        const [pdf] = await Promise.all([page.waitForResponse(/offer\.pdf.*show/), page.getByRole('link', { name: '1 offer.pdf' }).click()]);
        assert.equal(pdf.headers()['content-type'], 'application/pdf');
        while (!page.frames().some(frame => frame.url().startsWith('chrome-extension:'))) await page.waitForTimeout(50);
        await page.waitForTimeout(1000);
        await everywhere(page, 'day-pdf');
        await viewer.getByRole('button', { name: 'Next file' }).click();
        await viewer.getByRole('heading', { name: 'Opening hours' }).waitFor();
        await viewer.getByText('& Saturdays').waitFor();
        assert.deepEqual(await viewer.locator('article :is(a, img, script)').allTextContents(), ['the log']);
        await everywhere(page, 'day-markdown');
        await press(page, 'ArrowRight');
        await page.waitForFunction(() => document.querySelector('video')?.videoWidth === 300);
        await press(page, 'ArrowRight');
        await viewer.getByRole('button', { name: /Show more/ }).click();
        await viewer.getByText('Zeile 19999').waitFor();
        assert.equal(await viewer.locator('pre').textContent(), lines);
        await press(page, 'Escape');
        await focusIsAt(page, '4 long.log');
        await close(page);
    }));
}

/** Runs in the page. Lists the layout problems that make the tables of a Markdown file hard to read. */
function flawsOfTables() {
    const article = document.querySelector('article');
    const flaws = [];
    for (const table of article.querySelectorAll('table')) {
        if (table.getBoundingClientRect().right > innerWidth) flaws.push(`too wide: ${table.rows[0].textContent}`);
        const texts = document.createTreeWalker(table, NodeFilter.SHOW_TEXT);
        while (texts.nextNode())
            for (const word of texts.currentNode.data.matchAll(/(?<!\S)[a-z]{2,12}(?!\S)/gi)) {
                const range = new Range();
                range.setStart(texts.currentNode, word.index);
                range.setEnd(texts.currentNode, word.index + word[0].length);
                if (range.getClientRects().length > 1) flaws.push(`broken: ${word[0]}`);
            }
    }
    return article.scrollWidth > article.clientWidth ? [...flaws, 'the page scrolls sideways'] : flaws;
}

async function manual() {
    await task('every page of the manual can be read, and its links lead to their sections', async () => {
        cpSync(MANUAL, inFolder('manual'), { recursive: true });
        sync();
        const page = await visit('files/manual/');
        const section = name => page.locator('article').getByRole('heading', { name, exact: true });
        const read = async name => {
            await page.evaluate(path => location.assign(`#files/manual/${path}`), name);
            // The previous page may have a section with the title of this one.
            await page.getByRole('dialog', { name, exact: true }).waitFor();
            await section(readFileSync(join(MANUAL, name), 'utf8').match(/^# (.*)/)[1].replaceAll('`', '')).waitFor();
        };
        await read('history.md');
        await everywhere(page, 'day-manual');
        const pages = readdirSync(MANUAL).filter(name => name.endsWith('.md'));
        assert.ok(pages.length > 30);
        for (const name of pages) {
            await read(name);
            for (const width of [360, 768, 1440]) {
                await page.setViewportSize({ width, height: 900 });
                assert.deepEqual(await page.evaluate(flawsOfTables), [], `${name} at ${width} px`);
            }
        }

        const leadsTo = async (link, heading) => {
            await page.locator('article').getByRole('link', { name: link }).first().click();
            await page.waitForFunction(
                element => element.getBoundingClientRect().top < innerHeight / 2,
                await section(heading).elementHandle(),
            );
        };
        await read('history.md');
        await leadsTo('returns a directory or the whole folder', 'Everything as it was');
        await leadsTo('generated file', 'Generated files');
        await close(page);
    });
}

async function drop(page, paths) {
    const browserSide = await page.context().newCDPSession(page);
    const data = { items: [], files: paths, dragOperationsMask: 1 };
    for (const type of ['dragEnter', 'dragOver', 'drop'])
        await browserSide.send('Input.dispatchDragEvent', { type, x: 700, y: 500, data });
}

function outside(name, bytes) {
    const path = join(dirname(real.folder), 'desk', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes);
    return path;
}

async function uploads() {
    await task('200 dropped files are uploaded, and can be undone together from the Activity screen', async () => {
        const paths = Array.from({ length: 200 }, (_, i) => outside(`scan ${i}.jpg`, randomBytes(20_000)));
        // Another user has made the directory, so that it does not share a row with the uploads.
        const prepare = 'mkdir "$1.d" && mv "$1" "$1.d" && { [ "$(id -u)" != 0 ] || chown -R nobody "$1.d"; } && mv "$1.d" "$2"';
        execFileSync('sh', ['-c', prepare, 'sh', outside('first', ''), inFolder('scans')]);
        sync();
        const page = await visit('files/scans/');
        const started = Date.now();
        await drop(page, paths);
        await said(page).getByText('200 files were uploaded.').waitFor({ timeout: 60_000 });
        report(`200 files of 20 KB in ${Date.now() - started} ms`);
        sync();
        assert.deepEqual(readFileSync(inFolder('scans/scan 199.jpg')), readFileSync(paths[199]));
        write({ 'scans/scan 7.jpg': 'retouched' });
        sync();
        await page.getByRole('link', { name: 'Activity' }).click();
        const line = page.locator('.journal > li', { hasText: '200 files' });
        await line.getByText(process.env.USER ?? 'root', { exact: true }).waitFor();
        await everywhere(page, 'day-activity');
        await line.getByRole('button', { name: /^Undo/ }).click();
        await page.getByRole('button', { name: 'Undo them' }).click();
        await done(page, /Undone. 1 other failed: scans\/scan 7.jpg: was changed/);
        assert.deepEqual(names('scans'), ['first', 'scan 7.jpg']);
        await close(page);
    });

    await task('an edit, a move and a deleted directory are undone from the Activity screen', async () => {
        letters('undo/tree');
        letters('undo/own');
        sync();
        for (const change of [() => write({ 'undo/own/a.txt': 'spoiled' }), () => execFileSync('mv', [inFolder('undo/own/b.txt'), inFolder('undo/b.txt')]), () => rmSync(inFolder('undo/tree'), { recursive: true })]) {
            change();
            sync();
        }
        const page = await visit('activity/undo/');
        for (const kind of ['Edited', 'Moved', 'Deleted']) {
            await page.getByLabel('Kind').selectOption(kind);
            await page.getByRole('button', { name: `Undo: ${kind.toLowerCase()}` }).click();
            if (kind === 'Deleted') await page.getByRole('button', { name: 'Undo them' }).click();
            await done(page, /^\s*Undone.\s*$/);
            await page.getByRole('button', { name: 'Dismiss' }).click();
        }
        assert.equal(readFileSync(inFolder('undo/own/a.txt'), 'utf8'), 'a');
        assert.deepEqual([names('undo'), names('undo/own').length, names('undo/tree').length], [['own', 'tree'], 5, 5]);
        await page.getByLabel('Kind').selectOption('Added');
        await page.locator('.journal li', { hasText: 'tree/' }).getByText('rewind', { exact: true }).first().waitFor();
        await close(page);
    });

    await task('an upload resumes after a broken connection, and an interrupted upload can be cancelled', async () => {
        const bytes = randomBytes(60e6);
        const line = new Link();
        write({ 'films/first': '' });
        sync();
        const page = await open('files/films/', await line.start());
        try {
            line.breaksAt = 45e6;
            await drop(page, [outside('holiday.mov', bytes)]);
            await page.getByText('waiting for the node').waitFor();
            
            await everywhere(page, 'day-upload');
            const asked = page.waitForEvent('dialog');
            await page.close({ runBeforeUnload: true });
            await (await asked).dismiss();
            line.isDown = false;
            await done(page, 'holiday.mov was added.');
            assert.ok(bytes.equals(readFileSync(inFolder('films/holiday.mov'))));
            assert.ok(line.bytes < 80e6, `${line.bytes} bytes were sent`);

            await page.getByText('Nothing can be changed').waitFor({ state: 'hidden' });
            line.breaksAt = line.bytes + 20e6;
            await drop(page, [outside('wrong.mov', bytes)]);
            await page.getByText('waiting for the node').waitFor();
            await page.getByRole('button', { name: 'Cancel wrong.mov' }).click();
            line.isDown = false;
            await page.getByRole('region', { name: 'Uploads' }).waitFor({ state: 'hidden' });
            sync();
            assert.ok(!existsSync(inFolder('films/wrong.mov')));

            await page.goto(`${real.address}/#overview`);
            await page.getByText('What changed').waitFor();
            write({ 'wrong.mov': 'there' });
            sync();
            await drop(page, [outside('wrong.mov', bytes)]);
            await page.getByRole('heading', { name: 'A file with this name already exists' }).waitFor();
            await close(page);
        } finally {
            line.cut();
            line.server.close();
        }
    });
}

/** The nginx configuration is taken from docs/dashboard.md. */
async function behindProxy() {
    await task('the dashboard works behind nginx under a URL prefix', async () => {
        const address = await freeAddress();
        const manual = readFileSync(join(MANUAL, 'dashboard.md'), 'utf8');
        const location = manual
            .match(/```nginx\n(.*?)```/s)[1]
            .replace('http://127.0.0.1:9001', real.address)
            .replace('SECRET', real.run('access', 'add', 'proxy', '--role', 'write'));
        const home = dirname(real.folder);
        const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(one => `${one}_temp_path ${home};`);
        writeFileSync(
            join(home, 'nginx.conf'),
            `daemon off; master_process off; pid ${home}/nginx.pid; error_log stderr; events {}
             http { access_log off; ${temporary.join(' ')} server { listen ${address}; ${location} } }`,
        );
        const nginx = spawn('nginx', ['-e', 'stderr', '-c', join(home, 'nginx.conf')], { stdio: 'inherit' });
        try {
            write({ 'proxied/50% #1?.txt': 'first' });
            sync();
            execFileSync('curl', ['-sf', '--noproxy', '*', '--retry-connrefused', '--retry', '9', `${address}/shared/healthz`]);
            const page = await open('files/proxied/', `http://${address}/shared`);
            await drop(page, [outside('by proxy.bin', randomBytes(2 << 20))]);
            await page.getByRole('link', { name: 'by proxy.bin' }).first().waitFor();
            await page.getByRole('link', { name: '50% #1?.txt' }).first().click();
            await page.getByText('first', { exact: true }).first().waitFor();
            assert.deepEqual(
                page.loaded.filter(url => !url.startsWith(`http://${address}/shared/`)),
                [],
            );
            await close(page);
        } finally {
            nginx.kill();
        }
    });
}

const record = (state, ...uses) => JSON.stringify({ state, uses: uses.map(([node, user]) => ({ node, id: user, user })), labels: {} });

async function volumes() {
    await task('volumes are listed with their sizes and users as soon as a volume exists', async () => {
        write({ 'volumes/of an encyclopedia.txt': 'A to K' });
        sync();
        const page = await visit('overview');
        const tab = page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Volumes' });
        assert.equal(await tab.count(), 0);

        const markup = '<img src=x onerror=alert(1)>';
        write({
            'volumes/uploads/a.jpg': randomBytes(1500),
            'volumes/uploads/new/b.jpg': randomBytes(500),
            'volumes/shop/media-1a2b3c4d/logo.svg': 'logo',
            'volumes/cache/page.html': 'old',
            'volumes/.records/uploads.json': record('LIVE', ['web1', 'container shop-web-1'], ['web2', markup]),
            'volumes/.records/shop/media-1a2b3c4d.json': record('LIVE', ['web3', 'pod shop/web-0']),
            'volumes/.records/cache.json': record('LIVE'),
            'volumes/.records/broken.json': '{',
            'volumes/.records/x; reboot.json': record('REMOVED'),
        });
        sync();
        await tab.click();
        await page.getByRole('heading', { name: '3 volumes' }).waitFor();
        const lines = async selector => (await page.locator(selector).allInnerTexts()).map(text => text.replace(/\s+/g, ' ').trim());
        assert.deepEqual(await lines('tbody tr'), [
            'cache 3 bytes 1 file nobody History',
            'shop/media-1a2b3c4d 4 bytes 1 file pod shop/web-0 on web3 History',
            `uploads 2.0 KB 2 files container shop-web-1 on web1 ${markup} on web2 History`,
        ]);

        rmSync(inFolder('volumes/cache'), { recursive: true });
        write({ 'volumes/.records/cache.json': record('REMOVED') });
        sync();
        await page.getByRole('heading', { name: '2 volumes' }).waitFor();
        assert.match((await lines('.versions li')).join('|'), /^cache removed \w+ [\d:]+ by web1 lockstep volumes restore cache$/);
        await everywhere(page, 'day-volumes');

        await page.setViewportSize({ width: 1440, height: 900 });
        for (const [from, to] of [[/^uploads$/, 'a.jpg'], [/^cache removed/, /page\.html|cache/]]) {
            await page.getByRole('link', { name: from }).click();
            await page.locator('main:not(.volumes)').getByRole('link', { name: to }).first().waitFor();
            await press(page, 'g v');
        }
        await page.getByRole('link', { name: 'History of uploads' }).click();
        await page.waitForURL(/#history\/volumes\/uploads\/$/);
        await close(page);
    });
}

export async function workingDay() {
    try {
        await behindProxy();
        await list();
        await volumes();
        await previews();
        await manual();
        await uploads();
    } finally {
        await real.stop();
    }
}
