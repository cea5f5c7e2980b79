// Tests the dashboard in a browser. The optional argument is a directory for screenshots. If `BASE` is set to the URL
// of a real node, the tests only read that node's screens.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import assert from 'node:assert/strict';
import { RealNode } from './node.js';
import { accessible, base, browser, close, end, everywhere, goal, look, node, open, pictures, RECORDED_AT, said, test } from './tools.js';
import { tasks } from './tasks.js';
import { workingDay } from './day.js';
import { twoOffices } from './offices.js';

const STATES = readdirSync(join(import.meta.dirname, 'answers')).map(file => file.replace('.json', ''));
const SCREENS = [
    'overview',
    'files/team/',
    'files/team/price-list.csv',
    'files@184102/team/',
    'files@184102/team/handbook.md',
    'activity',
    'history',
    'history@184102/',
    'history@184102/team/',
    'history/team/price-list.csv',
    'history/team/supplier-terms.pdf',
    'conflicts',
    'nodes',
    'nodes/vault',
];
const PAGE_BYTES_MAX = 60_000;

/** Runs in the page. Opens the Nodes screen and returns to the overview, waiting for each screen to appear. */
async function toNodesAndBack() {
    document.querySelector('nav a[href="#nodes"]').click();
    while (!document.querySelector('main.nodes, main .nodes')) await new Promise(requestAnimationFrame);
    document.querySelector('nav a[href="#overview"]').click();
    while (!document.querySelector('ol.activity')) await new Promise(requestAnimationFrame);
}

// ---- tests ----------------------------------------------------------------------------------------------------------

for (const screen of SCREENS) await test(`#${screen} passes the accessibility checks at every width`, () => look(screen, screen));

if (!process.env.BASE) {
    for (const state of STATES) {
        await test(`the overview shows the verdict for the state "${state}"`, async () => {
            node.state = state;
            const { verdict, history } = node.cluster();
            await look('overview', `state-${state}`, async page => {
                await page.getByRole('heading', { name: verdict.title }).waitFor();
                assert.equal((await page.title()).startsWith('(!)'), ['later', 'now'].includes(verdict.tone));
                for (const warning of history.warnings) await page.getByText(warning).waitFor();
            });
        });
    }

    await test('with one of three nodes down, the Nodes screen says that no further failure is tolerated', async () => {
        node.state = 'down-of-three';
        const page = await open('nodes/web2');
        await page.getByRole('heading', { name: '3 nodes, no further failure is tolerated' }).waitFor();
        await page.getByRole('button', { name: 'Remove web2…' }).click();
        await page.getByText('With 2 nodes, replication is paused.').waitFor();
        await close(page);
    });

    await test('without a majority nothing can be changed, and the dashboard says why', async () => {
        node.state = 'minority';
        const page = await open('history/team/price-list.csv');
        assert.ok(await page.getByRole('button', { name: 'Restore this version' }).isDisabled());
        await page.getByText('Nothing can be changed here until more nodes answer.').waitFor();
        await close(page);
    });

    await test('a pending file shows why it is not replicated, until it has reached every server', async () => {
        const cause = 'it cannot be written: a program has it open for writing, in <b>calc</b> (pid 4711)';
        node.servers = [
            { node: 'web1', state: 'there', cause: '', advice: '' },
            { node: 'web2', state: 'not placed', cause, advice: 'Close the file on that server.' },
        ];
        const page = await open('files/team/price-list.csv');
        const line = page.getByText(`web2: not placed: ${cause}. Close the file on that server.`);
        await line.waitFor();
        await everywhere(page, 'pending');
        node.servers = node.servers.slice(0, 1);
        await line.waitFor({ state: 'detached' });
        await close(page);
    });

    await test('the dashboard shows when its node stopped answering, and reconnects', async () => {
        const page = await open('overview');
        await page.getByRole('heading', { name: 'All 5 nodes hold' }).waitFor();
        node.state = 'lost';
        node.server.closeAllConnections();
        await page
            .getByRole('heading', { name: 'web1, which serves this page, stopped answering at 10:24:07.' })
            .waitFor();
        if (pictures) await page.screenshot({ path: join(pictures, 'state-lost.png') });
        await accessible(page, 'lost');
        node.state = 'well';
        await page.getByRole('heading', { name: 'All 5 nodes hold' }).waitFor();
        await close(page);
    });

    await test('a user who is not signed in sees only the sign-in instructions', async () => {
        node.state = 'signed-out';
        const page = await open('files/team/');
        await page.getByRole('heading', { name: 'You are not signed in.' }).waitFor();
        if (pictures) await page.screenshot({ path: join(pictures, 'state-signed-out.png') });
        await accessible(page, 'signed out');
        assert.equal(await page.locator('#nav a').count(), 0);
        await close(page);
    });

    await test('a sign-in link works once, in one browser, and only for the folders that it was created for', async () => {
        const real = new RealNode();
        try {
            await real.start();
            const link = real.run('dashboard');
            const [mine, other] = await Promise.all(
                [1, 2].map(async () => (await browser.newContext({ ignoreHTTPSErrors: true })).newPage()),
            );
            await mine.goto(new URL('/', link).href);
            await mine.getByRole('heading', { name: 'You are not signed in.' }).waitFor();
            for (const isAgain of [false, true]) {
                await mine.goto(link);
                await mine.getByRole('heading', { name: 'web1 is ready, and the folder is empty.' }).waitFor();
                assert.equal(mine.url(), new URL('/', link).href, `the secret remains in the URL; second visit: ${isAgain}`);
            }
            assert.equal((await other.goto(link)).status(), 401);
            await other.getByRole('heading', { name: 'This link was already used or has expired.' }).waitFor();
            if (pictures) await other.screenshot({ path: join(pictures, 'state-used-link.png') });
            await accessible(other, 'used link');
            await other.goto(new URL('/', link).href);
            await other.getByRole('heading', { name: 'You are not signed in.' }).waitFor();

            await real.addFolder('photos');
            const moves = async (page, from, to) => {
                await page.getByRole('button', { name: `Folder: ${from}` }).click();
                await page.getByRole('link', { name: new RegExp(`/${to}$`) }).click();
                await page.getByRole('button', { name: `Folder: ${to}` }).waitFor();
            };
            const asks = (page, url) => page.request.get(new URL('v1/me', url).href);
            const all = real.run('dashboard');
            await mine.goto(all);
            await moves(mine, 'shared', 'photos');
            const photos = mine.url();
            await mine.getByRole('link', { name: 'Nodes', exact: true }).click();
            await mine.locator('main.nodes').waitFor();
            await everywhere(mine, 'two folders');
            await moves(mine, 'photos', 'shared');
            await mine.getByRole('button', { name: 'Folder: shared' }).click();
            await everywhere(mine, 'choice of a folder');
            assert.equal((await other.goto(all.replace(new URL('/', all).href, photos))).status(), 401);

            // An administrator of one folder has no access to the other folder, even with a link that they created.
            await other.goto(real.run('dashboard', '--name', 'alice'));
            const made = await other.request.post(new URL('v1/access/link', other.url()).href, { data: { role: 'admin' } });
            await other.goto((await made.json()).command);
            assert.equal((await asks(other, photos)).status(), 401);
            const listed = await other.request.get(new URL('v1/folders', other.url()).href);
            assert.deepEqual((await listed.json()).folders.map(one => one.url), [other.url()]);

            await other.goto(real.run('dashboard', '--role', 'read', '--all-folders').split(' ').pop());
            await moves(other, 'photos', 'shared');
            for (const url of [photos, other.url()]) assert.equal((await (await asks(other, url)).json()).role, 'read');
            await other.goto(real.address.replace('127.0.0.1', 'localhost'));
            await moves(other, 'shared', 'photos');
            await Promise.all([mine, other].map(page => page.context().close()));
        } finally {
            await real.stop();
        }
    });

    await test('ten tabs of one browser receive every change, and an upload still works', async () => {
        const context = await browser.newContext();
        const pages = [];
        const open = async () => {
            const page = await context.newPage();
            await page.goto(`${base}/#overview`);
            await page.getByRole('heading', { name: 'All 5 nodes hold' }).waitFor();
            await page.getByRole('link', { name: 'price-list.csv' }).first().waitFor();
            pages.push(page);
        };
        const hears = async (path, index) => {
            const change = { at: RECORDED_AT, node: 'web1', what: 'created', path, from: null, count: 1, bytes: 1 };
            node.send('commits', { index, changes: [change] });
            for (const page of pages) await page.getByRole('link', { name: path }).first().waitFor();
        };
        for (let i = 0; i < 10; i++) await open();
        await hears('later/one.txt', 900_000);
        const { listeners } = node;
        await pages.shift().close();
        while (node.listeners === listeners) await pages[0].waitForTimeout(20);
        await hears('latest/two.txt', 900_001);
        await pages[8].goto(`${base}/#files/team/`);
        await pages[8].locator('input[type=file]:not([webkitdirectory])').setInputFiles({
            name: 'fresh.txt',
            mimeType: 'text/plain',
            buffer: Buffer.from('new'),
        });
        await said(pages[8]).getByText('fresh.txt was added').waitFor();
        await context.close();
    });

    await test('a visible tab takes over the event stream from a suspended tab', async () => {
        const context = await browser.newContext();
        const [suspended, page] = [await context.newPage(), await context.newPage()];
        await suspended.goto(`${base}/#overview`);
        await suspended.getByRole('heading', { name: 'All 5 nodes hold' }).waitFor();
        await page.goto(`${base}/#overview`);
        await page.getByRole('heading', { name: 'All 5 nodes hold' }).waitFor();
        const { listeners } = node;
        const session = await context.newCDPSession(suspended);
        await session.send('Page.setWebLifecycleState', { state: 'frozen' });
        await page.clock.setFixedTime(Date.now() + 60_000);
        while (node.listeners === listeners) await page.waitForTimeout(20);
        const change = { at: RECORDED_AT, node: 'web1', what: 'created', path: 'a/new.txt', count: 1, bytes: 1 };
        node.send('commits', { index: 900_002, changes: [change] });
        await page.getByRole('link', { name: 'a/new.txt' }).first().waitFor();
        await context.close();
    });

    await test('file names that contain HTML or invalid UTF-8 are shown as plain text', async () => {
        const page = await open('files/team/');
        const names = [`<img src=x onerror=alert(1)> & "quoted" 'names'.txt`, 'r\\xe9sum\\xe9\\x5c.txt'];
        for (const name of names) {
            await page.getByRole('link', { name, exact: true }).click();
            await page.getByRole('heading', { name }).waitFor();
            await page.getByText('<b>Hello</b>').waitFor();
        }
        assert.match(
            await page.getByRole('link', { name: 'Download' }).getAttribute('href'),
            /^v1\/files\/team\/r%e9sum%e9%5c\.txt\?/,
        );
        assert.equal(await page.locator('main img').count(), 0);
        await close(page);
    });

    await test('an upload replaces only a revision that the dashboard has shown', async () => {
        const page = await open('files/team/');
        const file = name => ({ name, mimeType: 'text/plain', buffer: Buffer.from('new') });
        await page.getByRole('link', { name: 'price-list.csv' }).waitFor();
        await page.getByLabel('Upload', { exact: true }).setInputFiles([file('price-list.csv'), file('a\\b.txt')]);
        await said(page).getByText('2 files were uploaded.').waitFor();
        assert.deepEqual(node.orders.splice(0).sort(), [
            'PUT /v1/files/team/a%5cb.txt if nothing is there',
            'PUT /v1/files/team/price-list.csv over 184219.0',
        ]);
        await page.getByRole('button', { name: 'Undo' }).click();
        await said(page).getByText('2 uploads were undone.').waitFor();
        assert.deepEqual(node.orders.splice(0).sort(), [
            'DELETE /v1/files/team/a%5cb.txt over 184300.0',
            'POST /v1/restore/team/price-list.csv?revision=184219.0 over 184300.0',
        ]);

        node.taken.add('/v1/files/team/roadmap.pdf');
        await page.getByLabel('Upload', { exact: true }).setInputFiles(file('roadmap.pdf'));
        await page.getByRole('heading', { name: 'A file with this name already exists' }).waitFor();
        await accessible(page, 'the question');
        await page.getByRole('button', { name: 'Keep both' }).click();
        await said(page).getByText('roadmap (uploaded).pdf was added.').waitFor();
        assert.equal(node.orders.at(-1), 'PUT /v1/files/team/roadmap%20(uploaded).pdf if nothing is there');
        await close(page);
    });

    await test('an earlier version can be restored, and the restore can be undone', async () => {
        const page = await open('history/team/price-list.csv');
        await page.getByText('Lamp Aurora').first().waitFor();
        assert.equal(await page.locator('.differs').count(), 5);
        await page.getByRole('button', { name: 'Restore this version' }).click();
        await said(page).getByText('price-list.csv was restored to the version from yesterday 17:42.').waitFor();
        await page.getByRole('button', { name: 'Undo' }).click();
        await said(page).getByText('Undone.').waitFor();
        assert.deepEqual(node.orders, [
            'POST /v1/restore/team/price-list.csv?revision=183077.2 over 184219.0',
            'POST /v1/restore/team/price-list.csv?revision=184219.0 over 184300.0',
        ]);
        await close(page);
    });

    await test('the dashboard can be used with the keyboard alone', async () => {
        const page = await open('overview');
        const press = async keys => {
            for (const key of keys.split(' ')) await page.keyboard.press(key);
        };
        const heading = name => page.getByRole('heading', { name }).waitFor();
        await press('?');
        await heading('Keys');
        await accessible(page, 'keys');
        await press('Escape g n');
        await heading('5 nodes, any 2 can fail');
        await press('/');
        await page.keyboard.type('vault');
        await press('Enter');
        await page.getByRole('button', { name: 'Remove vault…' }).focus();
        await press('Enter');
        await heading('Remove vault from the cluster?');
        await press('Escape g c');
        await heading('3 files were changed on two nodes at the same time');
        await page.getByText('server_name').first().waitFor();
        await press('1');
        await said(page).getByText('site.conf was kept').waitFor();
        assert.match(node.orders.at(-1), /"keep":"file"/);
        await press('g f');
        await page.getByRole('link', { name: 'team', exact: true }).focus();
        await press('ArrowUp ArrowDown Enter');
        await page.getByRole('link', { name: 'handbook.md' }).waitFor();
        await press('Control+k');
        await page.keyboard.type('price-list.csv');
        await press('ArrowDown Enter');
        await page.getByRole('cell', { name: 'Lamp Aurora' }).waitFor();
        await press('g o');
        await heading('All 5 nodes hold the same folder.');
        await close(page);
    });

    await test('each screen stays within the download size limit', async () => {
        for (const screen of ['overview', 'files', 'activity', 'history', 'conflicts', 'nodes']) {
            const page = await open(screen);
            
            let bytes = 0;
            for (const address of new Set(page.loaded.filter(one => !one.includes('/v1/'))))
                bytes += gzipSync(await (await fetch(address)).arrayBuffer()).length;
            assert.ok(bytes <= PAGE_BYTES_MAX && bytes > PAGE_BYTES_MAX / 3, `${screen}: ${bytes} bytes`);
            await close(page);
        }
    });

    await test('the dashboard does not offer actions that the role of the user forbids', async () => {
        const changing = /Rename|Move|^Copy$|Delete |^Delete$|Restore|Keep|Undo|Add a node|Remove|Replace|Merge|New directory|Save/;
        for (const role of ['read', 'guest']) {
            node.role = role;
            for (const screen of ['files/team/price-list.csv', 'activity', 'history', 'conflicts', 'nodes/vault']) {
                const page = await open(screen);
                const offered = await page.locator('main button').allTextContents();
                const own = role === 'guest' ? /^(Delete$|Restore)/ : /^$/;
                assert.deepEqual(offered.map(text => text.trim()).filter(text => changing.test(text) && !own.test(text)), [], `${role} on ${screen}`);
                assert.equal(await page.locator('input[type=file]:not([webkitdirectory])').count(), +(role === 'guest' && screen.startsWith('files')));
                await page.getByRole('button', { name: /^alice/ }).click();
                await page.getByRole('heading', { name: 'You are alice on web1' }).waitFor();
                await close(page);
            }
        }
    });

    await test('a warning in the header does not make a screen too wide', async () => {
        node.state = 'halted';
        for (const screen of ['history', 'nodes']) await look(screen, `warning-${screen}`);
    });

    await test('the dialog for adding a node shows the join command', async () => {
        const page = await open('nodes');
        await page.getByRole('button', { name: 'Add a node' }).click();
        await page.getByText(/lockstep join 10.0.4.11:8001 .* --folder \/srv\/shared/).waitFor();
        if (pictures) await page.screenshot({ path: join(pictures, 'add-node.png') });
        await accessible(page, 'add a node');
        await close(page);
    });

    await test('the dashboard stays responsive and uses little CPU during 10 000 changes', async () => {
        const page = await open('overview');
        const browserSide = await page.context().newCDPSession(page);
        // Measure CPU time, so that other programs on the machine do not affect the result.
        await browserSide.send('Performance.enable', { timeDomain: 'threadTicks' });
        const busySeconds = async () =>
            (await browserSide.send('Performance.getMetrics')).metrics.find(one => one.name === 'TaskDuration').value;
        await page.getByText('What changed').waitFor();
        await page.waitForTimeout(500);
        await page.evaluate(() => {
            globalThis.drawings = 0;
            new MutationObserver(() => {
                globalThis.drawings++;
            }).observe(document.getElementById('main'), {
                childList: true,
                subtree: true,
                characterData: true,
                attributes: true,
            });
        });
        const busyBefore = await busySeconds();
        const started = Date.now();
        // Send the changes as a node does: grouped, and in at most four messages per second.
        for (let i = 0; i < 20; i++) {
            const changes = [
                {
                    at: RECORDED_AT + i * 250,
                    node: 'build',
                    what: 'created',
                    path: 'site/cache/',
                    from: null,
                    count: 500,
                    bytes: 500_000,
                },
            ];
            node.send('commits', { index: 184221 + i, changes });
            await page.waitForTimeout(250);
        }
        await page.getByText('10\u202f000 files').waitFor();
        const seconds = (Date.now() - started) / 1000;
        const busy = (await busySeconds()) - busyBefore;
        const drawings = await page.evaluate(() => globalThis.drawings);
        assert.ok(drawings <= 4 * seconds + 2, `${drawings} drawings in ${seconds} s`);
        assert.ok((await page.locator('.activity li').count()) <= 12);
        await page.evaluate(toNodesAndBack);
        const answerMillis = (1000 * ((await busySeconds()) - busyBefore - busy)) / 2;
        goal('a click on the page during a burst, milliseconds', answerMillis, 100);
        goal('the page during a burst, % of a core', (100 * busy) / seconds, 10);
        await close(page);
    });
}

if (!process.env.BASE) {
    await tasks();
    await workingDay();
    await twoOffices();
}
await end();
