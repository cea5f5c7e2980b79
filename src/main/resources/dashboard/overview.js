// The Overview screen, which shows the health of the cluster.
import { html, nothing } from './lit-html.js';
import { clock, date, directoryOf, isToday, link, many, size } from './format.js';
import { command, icon, ifAdministrator, ifWriting, name } from './parts.js';
import { attempt, confirm, say } from './dialog.js';
import { post } from './api.js';
import { draw, LINES_SHOWN, now, SECONDS, state } from './state.js';
import { chooser } from './upload.js';

const FRESH_MILLIS = 1_600;
const FREE_BYTES_LOW = 5e9;

// ---- the verdict ----------------------------------------------------------------------------------------------------

/** Returns the node's verdict, unless the user is signed out or the node does not answer. */
export function verdict() {
    const { cluster, contact } = state;
    if (contact === 'signed out') {
        return {
            tone: 'later',
            title: 'You are not signed in.',
            text: 'Run this on any node, and open the link that it prints:',
            steps: [],
            also: [],
            command: 'lockstep dashboard',
        };
    }
    if (contact === 'lost') {
        const others = cluster?.nodes.filter(node => node.node !== cluster.node).map(node => node.node) ?? [];
        return {
            tone: 'later',
            title: `${cluster ? `${cluster.node}, which serves this page,` : 'The node that serves this page'} stopped answering at ${clock(state.heard)}.`,
            text: `${cluster ? 'Below is the last known state. ' : ''}The dashboard reconnects automatically.${others.length ? ` To use another node, run this on ${others.join(' or ')}:` : ''}`,
            steps: [],
            also: [],
            command: others.length ? 'lockstep dashboard' : null,
        };
    }
    return cluster?.verdict ?? { tone: 'busy', title: 'Asking the node…', text: '', steps: [], also: [] };
}

const PAGES = { files: 'Open the files', nodes: 'Open the nodes', conflicts: 'Open the conflicts' };

function step({ text, command: line, page }) {
    const [screen, ...path] = (page ?? '').split('/');
    return html`<li>
        ${text}${page ? html` <a class="button" href=${link(screen, path.join('/'))}>${path.length ? `Open ${path.join('/')}` : (PAGES[screen] ?? `Open the ${screen}`)}</a>` : nothing}${line ? command(line) : nothing}
    </li>`;
}

const resume = () =>
    confirm(
        'Were these files deleted on purpose?',
        'The files are deleted on all nodes. You can restore them from the history.',
        'Delete them on all nodes',
        async () => {
            await post('v1/deletions/resume');
            say('Deletions are replicated again.');
        },
    );

const takeAgain = () =>
    attempt(async () => {
        await post('v1/deletions/restore');
        say('The missing files are being restored from the other nodes.');
    });

const halt = () =>
    ifAdministrator(
        html`<p class="acts">
            <button @click=${takeAgain}>Restore them from the other nodes</button
            ><button class="danger" @click=${resume}>They were deleted on purpose…</button>
        </p>`,
    );

const stepList = steps => (steps?.length ? html`<ol class="steps">${steps.map(step)}</ol>` : nothing);

/** Shows a further line of the verdict. The title of a finding expands to its text and steps. */
function also(title) {
    const found = state.cluster.findings?.find(one => one.title === title);
    return found
        ? html`<li><details><summary>${title}</summary><p class="soft">${found.text}</p>${stepList(found.steps)}</details></li>`
        : html`<li>${title}</li>`;
}

function sentence() {
    const said = verdict();
    const { cluster } = state;
    const isOwnHalt = said.kind === 'halted' && said.node === cluster.node && said.steps.length > 1;
    return html`<section class="verdict ${said.tone}" aria-labelledby="verdict">
        <h1 id="verdict">${icon(said.tone, true)}<span>${said.title}</span></h1>
        <p>${said.when ? html`<strong>${said.when}</strong> ` : nothing}${said.text}</p>
        ${said.command ? command(said.command) : nothing}
        ${said.total ? html`<progress max=${said.total} value=${said.done} aria-label="On every node"></progress>` : nothing}
        ${stepList(said.steps)}
        ${isOwnHalt ? halt() : nothing}
        ${said.kind === 'first' ? ifWriting(html`<p class="acts">${chooser('Choose files to add', '')}<span class="soft">or drop them anywhere on this page</span></p>`) : nothing}
        ${said.warning ? html`<p class="warn">${said.warning}</p>` : nothing}
        ${
            said.also.length
                ? html`<ul class="also">
                      ${said.also.map(also)}
                  </ul>`
                : nothing
        }
    </section>`;
}

// ---- the activity chart ---------------------------------------------------------------------------------------------

const height = entries => Math.min(21, 5 + Math.log10(entries) * 5.4);

function score(node) {
    const start = Math.floor(now() / 1000) - SECONDS;
    const at = second => second - start;
    let marks = '';
    // For the time before the page was opened, only the commits are known. A node that is up to date has written them.
    const opened = Math.min(...state.placed.keys());
    const earlier = Object.entries(state.lastMinute).filter(([second]) => second < opened && node.tone === 'ok');
    for (const [second, entries] of [...earlier, ...[...state.placed].map(([time, placed]) => [time, placed[node.node]])]) {
        if (entries && at(second) >= 0 && at(second) < SECONDS + 1)
            marks += `M${Math.min(at(second), SECONDS - 1) + 0.5} 24v-${height(entries).toFixed(1)}`;
    }
    const silent = node.answers ? SECONDS : Math.min(SECONDS, Math.max(0, at(node.heard / 1000)));
    return html`<svg
        class="score ${node.tone}"
        viewBox="0 0 ${SECONDS} 26"
        preserveAspectRatio="none"
        aria-hidden="true"
    >
        <path class="base" d="M0 24.5H${silent}"></path>
        <path class="gap" d="M${silent} 24.5H${SECONDS}"></path>
        <path class="marks" d=${marks || 'M0 0'}></path>
    </svg>`;
}

const row = node =>
    html`<a class="node ${node.tone}" href=${link('nodes', node.node)}>
        <span class="name"
            ><b>${node.node}</b
            >${node.role && node.role !== 'follower' ? html`<small>${node.role}</small>` : nothing}</span
        >
        <span class="why"
            >${icon(node.tone)}<span>${node.why}${node.note ? html`<small>${node.note}</small>` : nothing}</span></span
        >
        <span class="track">${score(node)}</span>
        <span class="free ${node.freeBytes !== null && node.freeBytes < FREE_BYTES_LOW ? 'low' : ''}"
            >${node.freeBytes === null ? '' : `${size(node.freeBytes)} free`}</span
        ></a
    >`;

// ---- what changed ---------------------------------------------------------------------------------------------------

let held = null;

function pause() {
    held = held ? null : state.lines.map(line => ({ ...line }));
    draw();
}

/** Shows how many nodes have a change, unless all nodes have it. */
function reach(line) {
    const { nodes, committed } = state.cluster;
    const lacking = nodes.filter(node => node.tone !== 'ok' && (node.placed ?? 0) < line.index).length;
    if (committed < line.index || !lacking) return nothing;
    const on = nodes.length - lacking;
    return html`<span class="reach" role="img" aria-label="on ${on} of ${nodes.length} nodes"
        >${nodes.map((_, i) => html`<i class=${i < on ? 'on' : ''}></i>`)}</span
    >`;
}

const VERBS = { conflict: 'edited' };

function change(line) {
    const isNew = line.isNew && !held && Date.now() - line.seen < FRESH_MILLIS;
    const isMany = line.count > 1 || line.path.endsWith('/') || !line.path;
    const isGone = line.what === 'deleted';
    return html`<li class="${line.what} ${isNew ? `fresh${line.key % 2}` : ''}">
        <time>${isToday(line.at) ? clock(line.at) : date(line.at).replace(/ (\w{3}).*/, ' $1')}</time><b>${line.node}</b>
        <span class="what"
            >${VERBS[line.what] ?? line.what}
            ${isMany ? html`<em>${line.isCut ? 'at least ' : ''}${many(line.count, 'file')}</em> ${line.from ? 'to' : 'in'} ` : nothing}<a
                href=${isGone ? link('history', directoryOf(line.path.replace(/\/$/, ''))) : link('files', line.path)}
                >${name(line.path || state.cluster.folder)}</a
            >${line.from ? html` <span class="soft">from ${name(line.from)}</span>` : nothing}${line.what === 'conflict' ? html` <a class="tag later" href="#conflicts">conflict copy</a>` : nothing}</span
        >
        <span class="n">${isGone ? '' : size(line.bytes)}</span><span class="n">${reach(line)}</span>
    </li>`;
}

function stream() {
    const lines = (held ?? state.lines).slice(0, LINES_SHOWN);
    return html`<section aria-labelledby="activity-title">
        <header>
            <h2 id="activity-title">What changed</h2>
            <a class="all" href="#activity">All activity</a>
            ${lines.length ? html`<button class="quiet" aria-pressed=${String(!!held)} @click=${pause}>Pause</button>` : nothing}
        </header>
        ${
            lines.length
                ? html`<ol class="activity">
                      ${lines.map(change)}
                  </ol>`
                : html`<p class="empty">Nothing yet. Changes appear here when they are committed.</p>`
        }
    </section>`;
}

/** The modules that are loaded on demand. */
let trends = null;
let figures = null;

export async function open() {
    [trends, figures] = await Promise.all(['./trends.js', './figures.js'].map(file => import(file).catch(() => null)));
    draw();
}

export function view() {
    const { cluster, contact } = state;
    if (!cluster || contact === 'signed out') return sentence();
    const stale = contact === 'lost' ? 'stale' : '';
    return html`${sentence()}
        <section class="score-sheet ${cluster.verdict.tone} ${stale}" aria-labelledby="nodes-title">
            <header>
                <h2 id="nodes-title">Nodes</h2>
                <span class="axis"
                    ><span>a minute ago</span><span>changes written per second</span><span>now</span></span
                >
            </header>
            ${cluster.nodes.map(row)}
        </section>
        <div class="two ${stale}">${stream()}${cluster.entries || cluster.transfers?.length ? figures?.view() : nothing}</div>
        ${trends?.view()}`;
}
