// Starts the browser and the mock node, and provides the functions that all tests share.
import { join } from 'node:path';
import assert from 'node:assert/strict';
import { chromium } from 'playwright-core';
import axe from 'axe-core';
import { RecordedNode } from './server.js';

export const pictures = process.argv[2];
export const RECORDED_AT = 1773829447000;
const THEMES = ['light', 'dark'];
const WIDTHS = [360, 768, 1440];
/** Axe checks each screen in one of these variants, in rotation. When screenshots are taken, it checks all variants. */
const AUDITED = ['dark 360', 'light 1440', 'light 360', 'dark 768'];
let looks = 0;
/** The timeout for each step, which is long enough for a busy machine. */
const ANSWER_MILLIS = Number(process.env.ANSWER_MILLIS ?? 60_000);
const ONLY = process.env.ONLY ?? '';

export const node = new RecordedNode();
export const base = process.env.BASE ?? (await node.start());
const launch = executablePath => chromium.launch({ executablePath, args: ['--disable-gpu'] });
export const browser = await launch(process.env.CHROMIUM_SHELL || process.env.CHROMIUM);

/** Runs a check in the full Chromium, which includes the PDF viewer but uses twice as much CPU time. */
export async function inWholeBrowser(check) {
    const whole = await launch(process.env.CHROMIUM);
    try {
        await check(whole);
    } finally {
        await whole.close();
    }
}

// ---- tools ----------------------------------------------------------------------------------------------------------

/** Opens a screen and records its script errors, which make `close` fail. */
export async function open(address, origin = base, inBrowser = browser) {
    const context = await inBrowser.newContext({
        viewport: { width: 1440, height: 900 },
        timezoneId: 'UTC',
        permissions: ['clipboard-write'],
    });
    context.setDefaultTimeout(ANSWER_MILLIS);
    const page = await context.newPage();
    page.complaints = [];
    page.on('pageerror', error => page.complaints.push(error.stack));
    page.on('console', message => {
        if (message.type() === 'error' && !/Failed to load resource|ERR_/.test(message.text()))
            page.complaints.push(message.text());
    });
    page.on('dialog', dialog => dialog.type() === 'beforeunload' || page.complaints.push(`a script ran: ${dialog.message()}`));
    if (!process.env.BASE && origin === base) await page.clock.setFixedTime(RECORDED_AT);
    const asked = new Set();
    page.loaded = [];
    page.on('request', request => {
        page.loaded.push(request.url());

        if (!request.url().endsWith('/events')) asked.add(request);
    });
    for (const end of ['requestfinished', 'requestfailed']) page.on(end, request => asked.delete(request));
    await page.goto(`${origin}/#${address}`);
    await page.locator(`main.${address.match(/^\w+/)[0]} h1, .signed-out h1`).first().waitFor({ state: 'attached' });
    while (asked.size) await page.waitForTimeout(20);
    await page.evaluate(
        () =>
            new Promise(resolve => {
                setTimeout(resolve, 260);
            }),
    );
    return page;
}

export async function close(page) {
    assert.deepEqual(page.complaints, []);
    await page.context().close();
}

/** Checks that the page has no accessibility violations and fits the current window width. */
export async function accessible(page, name) {
    if (!(await page.evaluate(() => 'axe' in globalThis))) await page.evaluate(axe.source);
    const { violations } = await page.evaluate(() => globalThis.axe.run({ iframes: false, resultTypes: ['violations'] }));
    assert.deepEqual(
        violations.map(({ id, nodes }) => `${id}: ${nodes.map(one => `${one.html} ${one.failureSummary}`).join('\n')}`),
        [],
        name,
    );
    await fits(page, name);
}

async function fits(page, name) {
    const tooWide = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    assert.ok(tooWide <= 0, `${name} is ${tooWide} px too wide`);
}

/** Checks a screen in all widths and themes. They share one page, because opening a page is the slowest step. */
export async function look(address, name, check = () => {}) {
    const page = await open(address);
    await check(page);
    await everywhere(page, name);
    await close(page);
}

/** Checks the page in its current state at all widths, in both the light and the dark theme. */
export async function everywhere(page, name) {
    const audited = AUDITED[looks++ % AUDITED.length];
    for (const width of WIDTHS) {
        for (const theme of THEMES) {
            await page.setViewportSize({ width, height: width < 720 ? 780 : 900 });
            await page.emulateMedia({ colorScheme: theme, reducedMotion: 'reduce' });
            const called = `${name.replace(/[^a-z0-9]+/gi, '-')}-${theme}-${width}`;
            if (pictures) await page.screenshot({ path: join(pictures, `${called}.png`) });
            await (pictures || audited === `${theme} ${width}` ? accessible : fits)(page, called);
        }
    }
}

let failures = 0;

export async function test(fact, check) {
    if (!new RegExp(ONLY).test(fact)) return;
    const started = Date.now();
    node.state = 'well';
    node.role = 'admin';
    node.orders.length = 0;
    node.servers = [];
    node.deletedFiles = 60;
    node.findings = undefined;
    node.also = [];
    try {
        await check();
        console.log(`ok      ${fact} (${((Date.now() - started) / 1000).toFixed(1)} s)`);
    } catch (failure) {
        failures++;
        console.log(`FAIL    ${fact}\n${failure.stack}`);
        for (const page of browser.contexts().flatMap(context => context.pages())) {
            page.complaints?.forEach(complaint => console.log(complaint));
            if (pictures) await page.screenshot({ path: join(pictures, `failure-${failures}.png`) });
            await page.context().close();
        }
    }
}

/** Prints a figure beside its goal for `./test --benchmark`, in the format of the Java class `Goals`. */
export function goal(subject, measured, most) {
    const figures = [measured, most].map(one => one.toFixed(2).padStart(9)).join(' ');
    console.log(`GOAL ${(measured <= most ? 'met' : 'MISSED').padEnd(7)} ${figures}  ${subject}`);
}

export const said = page => page.locator('#said p');

export async function end() {
    await browser.close();
    if (!process.env.BASE) node.stop();
    console.log(failures ? `${failures} failed` : 'all passed');
    process.exitCode = failures ? 1 : 0;
}
