// Tests the user's file operations in the dashboard against the mock node.
import { join } from 'node:path';
import assert from 'node:assert/strict';
import { accessible, close, everywhere, node, open, pictures, said, test } from './tools.js';

const undo = async (page, text) => {
    await page.getByRole('button', { name: 'Undo' }).click();
    await said(page).getByText(text).waitFor();
};
const orders = (...expected) => assert.deepEqual(node.orders.splice(0), expected);
const names = page => page.locator('.rows td .filename').allTextContents();

async function finding() {
    await test('search finds files in the whole folder, including deleted files', async () => {
        const page = await open('nodes');
        await page.keyboard.press('/');
        await page.keyboard.type('opening');
        await page.getByRole('link', { name: 'projects/2025/nordlys/opening-hours.md' }).waitFor();
        await page.locator('#query').fill('supplier');
        await page.getByRole('link', { name: /team\/supplier-terms.pdf.*deleted today 09:30 by studio/ }).waitFor();
        await accessible(page, 'search');
        await page.locator('#query').fill('<b>');
        await page.getByText('No file name matches').waitFor();
        // Pressing Enter before the results have arrived must also open the file.
        await page.locator('#query').fill('');
        await page.keyboard.type('handbook.md');
        await page.keyboard.press('Enter');
        await page.getByRole('heading', { name: 'handbook.md' }).waitFor();
        await close(page);
    });

    await test('a missing path links to other files with the same name', async () => {
        const page = await open('files/handbook.md');
        await page.getByText('handbook.md does not exist here.').waitFor();
        await page.getByRole('link', { name: 'team/handbook.md' }).click();
        await page.getByRole('heading', { name: 'handbook.md' }).waitFor();
        await close(page);
    });

    await test('names are in natural order, and clicking a column sorts by it', async () => {
        const page = await open('files/tables/');
        const letters = ['2 plans.txt', '10 plans.txt', 'Äpfel.txt', 'apples.txt', 'long.txt', 'windows-prices.csv'];
        assert.deepEqual(await names(page), ['Backups', ...letters, 'Zebra.txt']);
        await page.getByRole('button', { name: 'Size' }).click();
        assert.equal((await names(page))[0], 'long.txt');
        await page.getByRole('button', { name: 'Size' }).click();
        assert.equal((await names(page))[0], 'Backups');
        await page.getByRole('button', { name: 'Changed', exact: true }).click();
        assert.equal((await names(page))[0], 'Äpfel.txt');
        await close(page);
    });

    await test('the arrow keys and Enter operate the list even if nothing has the focus', async () => {
        for (const [address, to] of [
            ['files', 'files/assets/'],
            ['overview', 'nodes/web1'],
            ['conflicts', 'conflicts/team/price-list%20(conflict%20web2%201a2b3c4d).csv'],
        ]) {
            const page = await open(address);
            await page.evaluate(() => document.activeElement.blur());
            await page.keyboard.press('ArrowDown');
            if (address === 'conflicts') await page.keyboard.press('ArrowDown');
            await page.keyboard.press('Enter');
            await page.waitForURL(`**/#${to}`);
            await close(page);
        }
    });
}

async function looking() {
    await test('the preview stays visible beside a long list', async () => {
        const page = await open('files/team/price-list.csv');
        await page.setViewportSize({ width: 1440, height: 420 });
        await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
        const { y } = await page.getByRole('heading', { name: 'price-list.csv' }).boundingBox();
        assert.ok(y >= 52 && y < 420, `the heading is at ${y}`);
        await page.setViewportSize({ width: 900, height: 420 });
        await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
        const narrow = await page.getByRole('heading', { name: 'price-list.csv' }).boundingBox();
        assert.ok(narrow.y >= 52 && narrow.y < 420, `the heading is at ${narrow.y} in a narrow window`);
        await close(page);
    });

    await test('a CSV file with semicolons, quotes and Windows-1252 encoding is shown as a table', async () => {
        const page = await open('files/tables/windows-prices.csv');
        await page.getByRole('columnheader', { name: 'Größe' }).waitFor();
        await page.getByRole('cell', { name: 'mit; Strich und "Zitat"' }).waitFor();
        assert.equal(await page.locator('.paper tbody tr').count(), 2);
        await close(page);
    });

    await test('unchanged lines in a comparison are folded and can be expanded', async () => {
        const page = await open('history/tables/long.txt');
        await page.getByText('line sixty').waitFor();
        assert.ok((await page.locator('.diff code').count()) < 30);
        await page.getByRole('button', { name: '56 unchanged lines' }).click();
        await page.getByText('line 1', { exact: true }).first().waitFor();
        await close(page);
    });

    await test('a comparison of long texts marks only the lines that differ', async () => {
        const page = await open('overview');
        const lines = Array.from({ length: 10_000 }, (_, i) => `line ${i}`);
        const edited = ['a new first line', ...lines.slice(0, -1), 'another last line'];
        await page.route(/v1\/files\/tables\/long\.txt/, route =>
            route.fulfill({ body: (route.request().url().includes('104.0') ? edited : lines).join('\n') }),
        );
        await page.evaluate(() => location.assign('#history/tables/long.txt'));
        await page.getByText('a new first line').waitFor();
        assert.equal(await page.locator('.differs').count(), 2);
        await close(page);
    });

    await test('on a phone the two sides of a comparison are numbered', async () => {
        const page = await open('conflicts');
        await page.getByText('64m').waitFor();
        await page.setViewportSize({ width: 360, height: 780 });
        const marks = await page
            .locator('.differs code:visible')
            .evaluateAll(cells => cells.map(cell => getComputedStyle(cell, '::before').content));
        assert.deepEqual(marks, ['"2"', '"1"', '"2"', '"1"']);
        await close(page);
    });
}

async function changing() {
    await test('renaming and deleting a file can both be undone', async () => {
        const page = await open('files/team/price-list.csv');
        await page.getByRole('button', { name: 'Rename' }).click();
        await accessible(page, 'rename');
        await page.keyboard.type('prices');
        await page.keyboard.press('Enter');
        await said(page).getByText('price-list.csv was renamed to prices.csv.').waitFor();
        await undo(page, 'Undone.');
        orders(
            'POST /v1/move/team/price-list.csv {"to":"team/prices.csv"}',
            'POST /v1/move/team/prices.csv {"to":"team/price-list.csv"}',
        );
        await page.getByRole('button', { name: 'Delete' }).click();
        await said(page).getByText('price-list.csv was deleted.').waitFor();
        await undo(page, 'price-list.csv was restored.');
        orders('DELETE /v1/files/team/price-list.csv over 184219.0', 'POST /v1/restore/team/price-list.csv');
        await close(page);
    });

    await test('creating and deleting a directory can both be undone', async () => {
        const page = await open('files/team/');
        await page.getByText('Directory', { exact: true }).click();
        await accessible(page, 'menu');
        await page.getByRole('button', { name: 'New directory' }).click();
        await page.keyboard.type('Offers 2026');
        await page.keyboard.press('Enter');
        await said(page).getByText('Offers 2026 was created.').waitFor();
        await undo(page, 'Undone.');
        orders('PUT /v1/directories/team/Offers%202026', 'DELETE /v1/directories/team/Offers%202026?until=184220');
        await page.waitForURL('**/#files/team/');
        await page.getByRole('link', { name: 'handbook.md' }).waitFor();
        await page.getByText('Directory', { exact: true }).click();
        await page.getByRole('button', { name: 'Delete team' }).click();
        await page.getByRole('dialog').getByRole('button', { name: 'Delete team' }).click();
        await said(page).getByText('team was deleted.').waitFor();
        await undo(page, 'team was restored.');
        orders(
            'DELETE /v1/directories/team?until=184220',
            'POST /v1/rewind/team {"to":"184220","keepNew":true,"plan":false}',
        );
        await close(page);
    });

    const conflict = {
        copy: 'team/price-list (conflict web2 1a2b3c4d).csv',
        copyRevision: '184101.0',
        fileRevision: '184219.0',
    };
    const settle = keep => `POST /v1/conflicts/settle ${JSON.stringify({ ...conflict, keep })}`;
    const encoded = 'team/price-list%20(conflict%20web2%201a2b3c4d).csv';

    await test('a conflict is resolved for the revisions that were shown, and undo restores both files', async () => {
        const page = await open(`conflicts/${conflict.copy}`);
        await page.getByRole('button', { name: 'Keep web2’s' }).click();
        await said(page).getByText('The copy has replaced price-list.csv.').waitFor();
        await undo(page, 'Undone: both files were restored.');
        orders(
            settle('copy'),
            `POST /v1/move/team/price-list.csv {"to":"${conflict.copy}"}`,
            'POST /v1/restore/team/price-list.csv?revision=184219.0',
        );
        await close(page);
    });

    await test('merging a conflict shows both texts, and undo restores both files', async () => {
        const page = await open(`conflicts/${conflict.copy}`);
        await page.getByRole('button', { name: 'Merge by hand' }).click();
        const dialog = page.getByRole('dialog');
        await dialog.getByText('129.00').waitFor();
        await dialog.getByText('12.90').first().waitFor();
        await accessible(page, 'merge');
        await dialog.getByRole('button', { name: 'web2' }).click();
        assert.match(await dialog.getByRole('textbox').inputValue(), /129\.00/);
        await dialog.getByRole('button', { name: 'Save' }).click();
        await said(page).getByText('The merged text was saved as price-list.csv.').waitFor();
        await undo(page, 'Undone: both files were restored.');
        orders(
            'PUT /v1/files/team/price-list.csv over 184219.0',
            settle('file').replace('184219.0', '184300.0'),
            'POST /v1/restore/team/price-list.csv?revision=184219.0 over 184300.0',
            `POST /v1/restore/${encoded}`,
        );
        await close(page);
    });

    await test('a merge by hand keeps its text and its conflict while the list of conflicts changes', async () => {
        const page = await open(`conflicts/${conflict.copy}`);
        await page.getByRole('button', { name: 'Merge by hand' }).click();
        const dialog = page.getByRole('dialog');
        await dialog.getByRole('textbox').fill('typed by hand');
        await page.route('**/v1/conflicts', route => route.fulfill({ json: { conflicts: [] } }));
        node.send('commits', { index: 900_003, changes: [{ what: 'deleted', path: conflict.copy }] });
        await page.getByText('No conflicts.').waitFor();
        assert.equal(await dialog.getByRole('textbox').inputValue(), 'typed by hand');
        await dialog.getByRole('button', { name: 'Save' }).click();
        await said(page).getByText('The merged text was saved as price-list.csv.').waitFor();
        orders('PUT /v1/files/team/price-list.csv over 184219.0', settle('file').replace('184219.0', '184300.0'));
        await close(page);
    });
}

async function returning() {
    await test('a deleted file can be restored, and the restore can be undone', async () => {
        const page = await open('files/team/');
        await page.getByLabel('Deleted files').check();
        await page.getByRole('button', { name: 'Restore team/supplier-terms.pdf' }).click();
        await said(page).getByText('supplier-terms.pdf was restored.').waitFor();
        await undo(page, 'Undone.');
        orders('POST /v1/restore/team/supplier-terms.pdf', 'DELETE /v1/files/team/supplier-terms.pdf over 184300.0');
        await close(page);
    });

    await test('a restore says that a database is older than requested', async () => {
        node.olderImages = [{ path: 'team/old/app.db', time: '2026-12-01T10:00:00Z', node: 'web2', isSubstitute: true }];
        const page = await open('history');
        await page.locator('.deletions button').nth(1).click();
        await page.getByRole('dialog').getByText('team/old/app.db is no longer available for that time').waitFor();
        node.olderImages = [];
        orders('POST /v1/rewind/team/old {"to":"deletion","now":184220,"plan":false}');
        await close(page);
    });

    await test('a deleted directory is listed as one row and is restored completely', async () => {
        const page = await open('history');
        const buttons = page.locator('.deletions button');
        assert.deepEqual(
            (await buttons.allTextContents()).map(text => text.trim()),
            ['Restore 1\u202f204', 'Restore 9', 'Restore', 'Restore 3'],
        );
        await page.getByText(/3 files, 750\skB, deleted /i).waitFor();
        await page.getByText('A complete rewind reaches back to').waitFor();
        await buttons.nth(1).click();
        await said(page).getByText('9 files were restored.').waitFor();
        await undo(page, 'Undone.');
        orders(
            'POST /v1/rewind/team/old {"to":"deletion","now":184220,"plan":false}',
            'POST /v1/rewind/team/old {"to":"184240","now":184300,"keepNew":false,"plan":false}',
        );
        await buttons.nth(3).click();
        await said(page).getByText('3 files were restored.').waitFor();
        assert.equal(node.orders.splice(0).length, 3);
        await close(page);
    });

    await test('a directory is restored file by file if its deletion is too old for a rewind', async () => {
        const page = await open('history');
        node.forgotten = true;
        await page.getByRole('button', { name: /Restore 9/ }).click();
        await said(page).getByText('2 files were restored.').waitFor();
        node.forgotten = false;
        orders(
            'POST /v1/rewind/team/old {"to":"deletion","plan":true}',
            'POST /v1/rewind/team/old {"to":"184049","keepNew":true,"plan":false}',
            'POST /v1/restore/team/old/a.txt',
            'POST /v1/restore/team/old/b.txt',
        );
        await close(page);
    });

    await test('a group of changes that was only partly loaded is labelled "at least"', async () => {
        node.deletedFiles = 12_000;
        const page = await open('overview');
        await page.getByText(/at least 10.000 files/).waitFor();
        await close(page);
    });

    await test('a large deletion is counted completely, and does not hide the recent edits', async () => {
        node.deletedFiles = 2_003;
        const page = await open('overview');
        await page.locator('.activity').getByText(/^2.003 files$/).waitFor();
        await page.evaluate(() => location.assign('#activity'));
        await page.locator('.journal').getByText(/^2.003 files$/).waitFor();
        await page.evaluate(() => location.assign('#history'));
        await page.getByRole('region', { name: 'Recently changed' }).getByText('a very long name').waitFor();
        await close(page);
    });

    await test('a large deletion that arrives while the activity is open is counted completely', async () => {
        const page = await open('activity');
        await page.locator('.journal').getByText(/^60 files$/).waitFor();
        node.deletedFiles = 2_003;
        const changes = [{ at: 0, node: 'web2', what: 'deleted', path: 'archive/', from: null, count: 1_943, bytes: 0 }];
        node.send('commits', { index: 184230, changes });
        await page.locator('.journal').getByText(/^2.003 files$/).waitFor();
        await close(page);
    });

    await test('another finding on the overview expands to its text and steps', async () => {
        node.state = 'down';
        const [title] = node.cluster().verdict.also;
        const steps = [{ text: 'Choose a version.', command: 'lockstep conflicts', page: 'conflicts' }];
        node.findings = [{ code: 'conflicts', severity: 'notice', subject: '', title, text: 'Both versions are kept.', steps }];
        const page = await open('overview');
        assert.ok(await page.getByText('Both versions are kept.').isHidden());
        await page.getByText(title).click();
        await page.getByRole('link', { name: 'Open the conflicts' }).waitFor();
        await everywhere(page, 'finding');
        await close(page);
    });

    await test('the line about readers has no link to the conflicts', async () => {
        node.also = ['2 readers receive the folder.'];
        const page = await open('overview');
        assert.equal(await page.locator('.also > li').last().innerText(), node.also[0]);
        await close(page);
    });

    await test('a phone shows the whole warning and all buttons for a version', async () => {
        node.state = 'down-of-three';
        const page = await open('history/team/price-list.csv');
        await page.setViewportSize({ width: 390, height: 780 });
        const { x, width } = await page.getByRole('button', { name: 'Save as a copy' }).boundingBox();
        assert.ok(x + width <= 390);
        assert.ok(await page.locator('#chip span').evaluate(text => text.scrollHeight <= text.clientHeight + 1));
        await close(page);
    });

    await test('a deletion on the overview links to the button that restores the files', async () => {
        const page = await open('overview');
        await page.getByRole('link', { name: 'uploads/2026/02/' }).click();
        await page.getByRole('button', { name: /Restore 1.204 files of/ }).waitFor();
        await close(page);
    });

    await test('the folder can be rewound to just before a large deletion, and the rewind can be undone', async () => {
        const page = await open('history');
        await page.getByRole('link', { name: 'Before studio deleted 1\u202f204 files' }).click();
        await page.getByRole('heading', { name: 'The folder as it was today, 09:57' }).waitFor();
        await page.getByRole('row', { name: /1.205 restored uploads\/2026\/02\// }).waitFor();
        await page.getByRole('row', { name: /132 kept/ }).waitFor();
        await page.getByRole('link', { name: 'Browse these files' }).click();
        await page.getByText('As it was today 09:57.').waitFor();
        await page.getByRole('link', { name: 'team' }).click();
        await page.getByRole('link', { name: 'handbook.md' }).click();
        await page.getByText('As it was.').waitFor();
        assert.equal(await page.getByRole('button', { name: /Delete|Rename/ }).count(), 0);
        assert.equal(await page.getByText('Upload').count(), 0);
        await page.goBack();
        await page.goBack();
        await page.goBack();
        await page.getByRole('button', { name: 'Restore 1\u202f714 files' }).click();
        await page.getByRole('dialog').getByRole('button', { name: 'Restore 1\u202f714 files' }).click();
        await said(page).getByText('The folder is as it was today 09:57.').waitFor();
        await page.getByText('site/new.html').waitFor();
        await accessible(page, 'made');
        if (pictures) await page.screenshot({ path: join(pictures, 'rewound.png') });
        await undo(page, 'Undone: everything is as it was before.');
        orders(
            'POST /v1/rewind {"to":"184102","now":184220,"node":null,"keepNew":true,"plan":false}',
            'POST /v1/rewind {"to":"184240","now":184300,"keepNew":false,"plan":false}',
        );
        await close(page);
    });

    await test('a rewind can be limited to the changes of one node', async () => {
        const page = await open('history@184102/');
        await page.getByLabel('Whose changes').selectOption('studio');
        await page.getByLabel('Delete files created since then').check();
        await page.getByRole('button', { name: 'Restore 1\u202f846 files' }).click();
        await page
            .getByRole('dialog')
            .getByRole('button', { name: /Restore/ })
            .click();
        await said(page).getByText('The folder is as it was').waitFor();
        orders('POST /v1/rewind {"to":"184102","now":184220,"node":"studio","keepNew":false,"plan":false}');
        await close(page);
    });

    await test('the time of a rewind can be selected with the keyboard', async () => {
        const page = await open('history');
        node.busy = 2;
        await page.getByRole('slider').focus();
        await page.keyboard.press('ArrowLeft');
        await page.getByRole('heading', { name: 'The folder as it was today, 09:24' }).waitFor();
        await page.keyboard.press('ArrowLeft');
        await page.getByRole('heading', { name: 'The folder as it was today, 08:24' }).waitFor();
        await page.getByRole('row', { name: /1.205 restored/ }).waitFor();
        await page.keyboard.press('End');
        await page.getByRole('heading', { name: 'What do you want to restore?' }).waitFor();
        await close(page);
    });
}

export async function tasks() {
    await finding();
    await looking();
    await changing();
    await returning();
}
