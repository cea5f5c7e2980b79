// Tests conflicts, pictures and the graphs in the dashboard against a real cluster of two nodes.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import assert from 'node:assert/strict';
import { freeAddress, PROGRAM } from './node.js';
import { close, everywhere, open, said, test } from './tools.js';

const NAMES = ['berlin', 'lisbon'];
const PICTURES = join(import.meta.dirname, '../../../docs/pictures');
const PRICES = 'item,price\r\nchair,40\r\ntable,120\r\nlamp,25\r\n';

let home = null;
const nodes = [];

async function start() {
    home = mkdtempSync(join(tmpdir(), 'lockstep-offices-'));
    const peers = `${NAMES[0]}=${await freeAddress()},${NAMES[1]}=${await freeAddress()}`;
    for (const name of NAMES) {
        const [folder, http] = [join(home, name), await freeAddress()];
        mkdirSync(folder);
        const options = ['--id', name, '--folder', folder, '--peers', peers, '--http', http];
        nodes.push({ folder, address: `http://${http}`, process: spawn(PROGRAM, ['node', ...options], { cwd: home, stdio: 'ignore' }) });
    }
    for (const { address, process } of nodes) {
        while (!(await fetch(`${address}/readyz`).catch(() => null))?.ok) {
            assert.equal(process.exitCode, null);
            await new Promise(resolve => {
                setTimeout(resolve, 100);
            });
        }
    }
}

const task = (fact, check) =>
    test(`offices: ${fact}`, async () => {
        if (!home) await start();
        await check();
    });

/** Waits until both nodes have the changes of both nodes, and returns the log index. */
async function sync() {
    let answer = null;
    for (const { address } of nodes) {
        const body = JSON.stringify({ all: true, timeoutMillis: 120_000 });
        answer = await (await fetch(`${address}/v1/sync`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body })).json();
        assert.ok(answer.done, JSON.stringify(answer));
    }
    return answer.index;
}

const at = (office, path) => join(nodes[office].folder, path);
const visit = address => open(address, nodes[0].address);

function write(office, path, bytes) {
    mkdirSync(dirname(at(office, path)), { recursive: true });
    writeFileSync(at(office, path), bytes);
}

/** Saves two versions of a file while the second node is paused, so that neither node has seen the other version. */
async function conflict(path, common, ...versions) {
    write(0, path, common);
    await sync();
    nodes[1].process.kill('SIGSTOP');
    versions.forEach((version, office) => write(office, path, version));
    nodes[1].process.kill('SIGCONT');
    await sync();
    assert.equal(readdirSync(dirname(at(0, path))).length, 2);
}

async function assertOnly(path, text) {
    await sync();
    for (const office of [0, 1]) {
        assert.equal(readdirSync(dirname(at(office, path))).length, 1);
        assert.equal(readFileSync(at(office, path), 'utf8'), text);
    }
}

async function conflicts() {
    await task('one click keeps the changes of both servers to different lines of a CSV file', async () => {
        await conflict('apart/prices.csv', PRICES, PRICES.replace('40', '45'), PRICES.replace('120', '130'));
        const page = await visit('conflicts');
        await page.getByText('berlin changed line 2.').waitFor();
        await everywhere(page, 'offices-merge');
        await page.getByRole('button', { name: 'Merge both changes' }).click();
        await said(page).getByText('The merged text was saved as prices.csv.').waitFor();
        await assertOnly('apart/prices.csv', PRICES.replace('40', '45').replace('120', '130'));
        await close(page);
    });

    await task('overlapping changes are marked, and the other changes are taken over', async () => {
        // Both nodes overwrite the common version, so it has to get into a history in another way.
        write(0, 'original.csv', PRICES);
        await sync();
        rmSync(at(0, 'original.csv'));
        await conflict('same/prices.csv', PRICES, PRICES.replace('40', '45'), PRICES.replace('40', '50').replace('25', '30'));
        const page = await visit('conflicts');
        await page.getByText('The changes overlap in 1 place.').waitFor();
        await page.getByRole('button', { name: 'Merge by hand' }).click();
        const [field, save] = [page.getByRole('textbox'), page.getByRole('button', { name: 'Save' })];
        await everywhere(page, 'offices-overlap');
        await save.click();
        await page.getByText('Choose a text for each marked place').waitFor();
        await field.fill((await field.inputValue()).replace(/<{7} [^]*>{7} \w+/, 'chair,47'));
        await save.click();
        await said(page).getByText('The merged text was saved').waitFor();
        await assertOnly('same/prices.csv', PRICES.replace('40', '47').replace('25', '30'));
        await close(page);
    });

    await task('both versions of a workbook can be downloaded, and Enter in the search settles nothing', async () => {
        await conflict('books/budget.xlsx', 'PK\0', 'PK\0berlin', 'PK\0lisbon');
        const page = await visit('conflicts');
        for (const name of NAMES) {
            const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name: `Download ${name}’s` }).click()]);
            assert.equal(download.suggestedFilename(), `budget (${name}).xlsx`);
            assert.equal(readFileSync(await download.path(), 'utf8'), `PK\0${name}`);
        }
        await everywhere(page, 'offices-workbook');
        await page.getByRole('button', { name: /Keep lisbon/ }).focus();
        await page.keyboard.type('/same');
        await page.getByRole('link', { name: /^same directory/ }).waitFor();
        await page.keyboard.press('Enter');
        await page.waitForURL(/#files\/same/);
        await sync();
        assert.equal(readdirSync(at(0, 'books')).length, 2);
        await close(page);
    });
}

async function everyday() {
    await task('the graphs and the last minute include changes from before the page was opened', async () => {
        for (let i = 0; i < 80; i++) write(1, `old/${i < 66 ? 'a' : 'b'}/${i}.txt`, `${i}`);
        const before = await sync();
        rmSync(at(1, 'old'), { recursive: true });
        await sync();
        const page = await visit('overview');
        await page.getByText(/deleted\s+80 files/).waitFor();
        await page.locator('.facts div', { hasText: 'Changes in the last minute' }).getByText(/^\d{2,}$/).waitFor();
        await page.locator('.trends figcaption', { hasText: 'Changes' }).getByText(/^\d{3} in total/).waitFor();
        await page.locator('.trends figcaption', { hasText: 'Sent' }).getByText(/KB in total/).waitFor();
        await everywhere(page, 'offices-overview');

        await page.evaluate(() => location.assign('#activity'));
        await page.locator('.journal .deleted').getByRole('button', { name: '80 files' }).waitFor();

        await page.evaluate(index => location.assign(`#history@${index}`), before);
        await page.getByRole('button', { name: 'Show all 80 files' }).click();
        await page.getByRole('dialog').getByText('old/b/79.txt').waitFor();
        assert.equal(await page.locator('.all-files li').count(), 80);
        await everywhere(page, 'offices-rewind');
        await page.evaluate(() => location.assign('#nodes'));
        await page.getByRole('dialog').waitFor({ state: 'hidden' });
        await close(page);
    });

    await task('the overview lists a lock while it is held', async () => {
        const change = action =>
            fetch(`${nodes[1].address}/v1/locks/%3Cb%3Ereports`, {
                method: 'POST',
                headers: { 'Content-Type': 'application/json' },
                body: JSON.stringify({ action, id: '0123456789abcdef' }),
            });
        const page = await visit('overview');
        assert.ok((await change('acquire')).ok);
        await page.locator('.facts div', { hasText: '<b>reports' }).getByText('on lisbon').waitFor();
        assert.ok((await change('abandon')).ok);
        await page.getByRole('heading', { name: 'Locks' }).waitFor({ state: 'hidden' });
        await close(page);
    });

    await task('a grid loads only the thumbnails near the window, and long names keep their ends', async () => {
        const pictures = readdirSync(PICTURES).filter(name => name.endsWith('.png'));
        mkdirSync(at(0, 'photos'));
        cpSync(join(PICTURES, pictures[0]), at(0, 'photos/PXL_20261224_183012341.png'));
        for (let i = 0; i < 120; i++)
            cpSync(join(PICTURES, pictures[i % pictures.length]), at(0, `photos/The new office on the day of the opening v${i}.png`));
        await sync();
        const page = await visit('files/photos/');
        await page.setViewportSize({ width: 390, height: 780 });
        const { x, width } = await page.getByText('ening v0.png').boundingBox();
        assert.ok(x + width < 390);
        await everywhere(page, 'offices-names');
        await page.setViewportSize({ width: 390, height: 780 });
        await page.getByRole('button', { name: 'Grid' }).click();
        await page.waitForFunction(() => document.querySelector('.grid img')?.naturalWidth);
        assert.equal(await page.locator('.grid img').last().evaluate(image => image.naturalWidth), 0);
        assert.ok(await page.locator('.grid').getByText('PXL_').evaluate(name => name.scrollWidth <= name.clientWidth));
        await everywhere(page, 'offices-grid');
        await close(page);
    });

    await task('a directory can be chosen for upload, and a dropped directory keeps its empty directories', async () => {
        mkdirSync(join(home, 'chosen/inner'), { recursive: true });
        writeFileSync(join(home, 'chosen/inner/a.txt'), 'a');
        const page = await visit('files/');
        await page.locator('input[webkitdirectory]').setInputFiles(join(home, 'chosen'));
        await said(page).getByText('a.txt was added.').waitFor();

        mkdirSync(join(home, 'dropped/empty'), { recursive: true });
        const browser = await page.context().newCDPSession(page);
        const data = { items: [], files: [join(home, 'dropped')], dragOperationsMask: 1 };
        for (const type of ['dragEnter', 'dragOver', 'drop']) await browser.send('Input.dispatchDragEvent', { type, x: 600, y: 600, data });
        await page.getByRole('link', { name: 'dropped' }).waitFor();
        await sync();
        assert.ok(existsSync(at(1, 'dropped/empty')) && existsSync(at(1, 'chosen/inner/a.txt')));
        await close(page);
    });
}

async function largeUndo() {
    await task('one Undo restores 3,000 deleted files, even if the page is closed', async () => {
        const paths = Array.from({ length: 3000 }, (_, i) => `uploads/${i}.txt`);
        paths.forEach(path => write(1, path, path));
        await sync();
        execFileSync('sh', ['-c', 'rm uploads/*'], { cwd: nodes[1].folder });
        await sync();
        const page = await visit('activity');
        await page.getByRole('button', { name: 'Undo: deleted uploads/' }).click();
        await page.getByRole('heading', { name: /Undo 3\D?000 changes/ }).waitFor();
        await everywhere(page, 'offices-undo');
        await Promise.all([page.waitForResponse(/v1\/rewind/), page.getByRole('button', { name: 'Undo them' }).click()]);
        await close(page);
        const deadline = Date.now() + 300_000;
        while (readdirSync(at(1, 'uploads')).length < paths.length && Date.now() < deadline) await sync();
        paths.forEach(path => assert.equal(readFileSync(at(1, path), 'utf8'), path));
    });
}

export async function twoOffices() {
    try {
        await conflicts();
        await everyday();
        await largeUndo();
    } finally {
        await Promise.all(nodes.map(({ process }) => process.kill('SIGKILL') && once(process, 'exit')));
        if (home) rmSync(home, { recursive: true });
    }
}
