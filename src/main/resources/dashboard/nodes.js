// The Nodes screen, which lists the members of the cluster and can add, replace and remove them.
import { html, nothing } from './lit-html.js';
import { count, link, many, size, span } from './format.js';
import { command, icon, ifAdministrator, whyNot } from './parts.js';
import { attempt, close, confirm, open as openDialog, say } from './dialog.js';
import { draw, hasMajority, now, state } from './state.js';
import { ask, post } from './api.js';

const READ_STEP_MILLIS = 2_000;
const DISK_PERCENT_HIGH = 90;

let chosen = '';

export function open(node) {
    chosen = node;
    draw();
}

// ---- new nodes ------------------------------------------------------------------------------------------------------

const voting = () => state.cluster.nodes.filter(node => node.votes);

/** Describes how many more of these voters can fail before the cluster loses its quorum. */
function mayFail(voters) {
    const silent = voters.filter(node => !node.answers).length;
    const left = Math.floor((voters.length - 1) / 2) - silent;
    if (left < 0) return 'replication is paused';
    if (!left) return silent ? 'no further failure is tolerated' : 'no failure is tolerated';
    if (state.cluster.tooFewHolders) return `${many(state.cluster.tooFewHolders, 'version')} on too few nodes`;
    const number = left === 1 ? 'one' : left;
    return silent ? `${number} more can fail` : `any ${number} can fail`;
}

const afterwards = voters => `With ${many(voters.length, 'node')}, ${mayFail(voters)}.`;

const quoted = path => (/^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`);

const orderedOn = (heading, line, about, note) =>
    openDialog(
        () =>
            html`<h2 id="dialog-title">${heading}</h2>
                <ol class="steps">
                    <li>Install Lockstep on the new machine.</li>
                    <li>
                        Run this command on the new machine. It works once, within an hour. You can change the path of the
                        folder.${command(`${line} --folder ${quoted(state.cluster.folder)}`)}
                    </li>
                    <li>${about}</li>
                </ol>
                ${note ? html`<p class="note">${note}</p>` : nothing}
                <p class="acts"><button @click=${close}>Close</button></p>`,
    );

async function invite() {
    const { command: line } = await post('v1/members/invite');
    orderedOn(
        'Add a node',
        line,
        'The new node appears in this list and fetches the missing files. It becomes a voter when it has caught up.',
        `If the new folder already has files, the command shows what would happen to them and asks for confirmation. Joining deletes nothing. ${afterwards([...voting(), { answers: true }])}`,
    );
}

// ---- members --------------------------------------------------------------------------------------------------------

const lead = node =>
    attempt(async () => {
        await post('v1/leader/transfer', { node: node.node });
        say(`${node.node} is the leader.`);
    });

const replace = node =>
    confirm(
        `Give ${node.node} a new disk or machine?`,
        `The current ${node.node} is removed from the cluster, and you get a command that sets up its replacement. Until the replacement has all files, the cluster tolerates one failure less.`,
        `Replace ${node.node}`,
        async () => {
            const { command: line, givenUp = [], advice } = await post('v1/members/replace', { node: node.node });
            const losses = givenUp.map(loss => ` Accepted loss: ${loss}.`).join('');
            const note = `The new ${node.node} fetches all files from the other nodes.${losses}${advice ? ` Note: ${advice}.` : ''}`;
            orderedOn(`Replace ${node.node}`, line, note);
        },
    );

const remove = node =>
    confirm(
        `Remove ${node.node} from the cluster?`,
        `Its files remain on its disk, but are no longer replicated. ${afterwards(voting().filter(one => one !== node))}`,
        `Remove ${node.node}`,
        async () => {
            await post('v1/members/remove', { node: node.node });
            say(`${node.node} was removed.`);
            location.hash = 'nodes';
        },
    );

// ---- reading all files again ----------------------------------------------------------------------------------------

let report = null;
let isReading = false;

async function verify() {
    isReading = true;
    report = null;
    draw();
    try {
        let isDone = false;
        while (!isDone) {
            const response = await ask('v1/verify', {
                method: 'POST',
                headers: { 'Content-Type': 'application/json' },
                body: JSON.stringify({ deep: true, continue: !!report, timeoutMillis: READ_STEP_MILLIS }),
            });
            isDone = response.status !== 202;
            report = await response.json();
            draw();
        }
    } finally {
        isReading = false;
        draw();
    }
}

const readSoFar = ({ node, files, filesTotal }) =>
    html`<label
        ><span>${node}</span><progress max=${filesTotal || 1} value=${filesTotal ? files : 1}></progress
        ><span class="n">${many(files, 'file')}</span></label
    >`;

function reading() {
    if (!report && !isReading) return nothing;
    const problems =
        report?.deep.flatMap(({ node, damaged, unreadable }) =>
            [...damaged, ...unreadable].map(({ path, reason }) => `${node}: ${path}: ${reason}`),
        ) ?? [];
    const differences = isReading
        ? []
        : report.trees
              .flatMap(({ node, differences: all = [] }) => all.map(one => `${node}: ${one}`))
              .concat(report.unreached);
    const heading = isReading
        ? 'All nodes are verifying their files'
        : report.same && !problems.length
          ? 'All files are the same on all nodes'
          : report.same && report.deep.every(one => one.good)
            ? 'Damaged files were found and repaired'
            : report.inconclusive
              ? 'No difference was found, but some nodes or files could not be compared'
              : 'The files differ between the nodes';
    return html`<section class="reading" aria-labelledby="reading-title">
        <header><h2 id="reading-title">${heading}</h2></header>
        ${report?.deep.map(readSoFar)}
        <ul>
            ${[...problems, ...differences].slice(0, 50).map(line => html`<li>${line}</li>`)}
        </ul>
    </section>`;
}

// ---- the table ------------------------------------------------------------------------------------------------------

const known = value => (value === null || value === undefined ? '–' : count(value));
const build = ({ version, commit }) => (commit ? `${version} (${commit})` : version);

function detail(node) {
    const facts = [
        ['Commit index', known(state.cluster.committed)],
        ['Applied to its catalog', known(node.applied)],
        ['Written to its folder', known(node.placed)],
        ['Changes to commit', known(node.pending)],
        ['Entries to write', known(node.toPlace)],
        ['Old versions', size(node.historyBytes) || '–'],
        ['Watched directories', known(node.watchedDirectories)],
        ['Not replicated', known(node.unsupported)],
    ];
    const isDisabled = !hasMajority();
    return html`<dl>
            ${facts.map(
                ([what, value]) =>
                    html`<div>
                        <dt>${what}</dt>
                        <dd>${value}</dd>
                    </div>`,
            )}
        </dl>
        ${ifAdministrator(html`<p class="acts">
            ${node.votes && !node.witness && node.answers && node.role !== 'leader' ? html`<button ?disabled=${isDisabled} @click=${() => lead(node)}>Make it the leader</button>` : nothing}
            <button ?disabled=${isDisabled} @click=${() => replace(node)}>Replace its disk…</button
            ><button class="danger" ?disabled=${isDisabled} @click=${() => remove(node)}>Remove ${node.node}…</button>
        </p>`)}`;
}

function disk({ diskBytes, freeBytes }) {
    if (!diskBytes) return '–';
    const used = 100 * (1 - freeBytes / diskBytes);
    return html`<svg
            class="disk ${used > DISK_PERCENT_HIGH ? 'low' : ''}"
            viewBox="0 0 100 6"
            preserveAspectRatio="none"
            aria-hidden="true"
        >
            <rect width=${used} height="6"></rect></svg
        ><small class="under">${size(freeBytes)} of ${size(diskBytes)} free</small>`;
}

function row(node) {
    const isOpen = chosen === node.node;
    const own = build(state.cluster);
    return html`<tr class=${isOpen ? 'opened' : ''}>
            <td>
                <a
                    class="plain over"
                    data-row
                    href=${link('nodes', isOpen ? '' : node.node)}
                    aria-expanded=${String(isOpen)}
                    ><b>${node.node}</b></a
                >${node.role && node.role !== 'follower' ? html` <small>${node.role}</small>` : nothing}<small
                    class="address"
                    >${node.address}</small
                >
            </td>
            <td>
                <span class="why"
                    >${icon(node.tone)}<span
                        >${node.why}${node.note ? html`<small>${node.note}</small>` : nothing}</span
                    ></span
                >
            </td>
            <td>${disk(node)}</td>
            <td>
                ${node.version ?? '–'}${node.commit ? html`<small>${node.commit}</small>` : nothing}${node.version && build(node) !== own ? html` <span class="tag">${state.cluster.node} has ${own}</span>` : nothing}
            </td>
            <td>${!node.answers ? '–' : node.watching === 'all' ? 'all directories' : 'some directories'}</td>
            <td class="n">${node.answers && node.started ? span(now() - node.started) : '–'}</td>
        </tr>
        ${
            isOpen
                ? html`<tr class="detail">
                      <td colspan="6">${detail(node)}</td>
                  </tr>`
                : nothing
        }`;
}

export function view() {
    if (!state.cluster) return nothing;
    const { nodes } = state.cluster;
    const voters = voting();
    return html`<section class="nodes">
        <header>
            <h1>${voters.length === 1 ? 'One node' : `${many(voters.length, 'node')}, ${mayFail(voters)}`}</h1>
            ${ifAdministrator(html`<span class="acts"
                ><button ?disabled=${isReading || state.contact !== 'here'} @click=${() => attempt(verify)}>
                    Verify all files</button
                ><button class="main" ?disabled=${!hasMajority()} @click=${() => attempt(invite)}>
                    Add a node
                </button></span
            >`)}
        </header>
        ${whyNot()}${reading()}
        <div class="wide" tabindex="0" role="region" aria-label="Nodes">
            <table class="rows">
                <thead>
                    <tr>
                        <th scope="col">Node</th>
                        <th scope="col">State</th>
                        <th scope="col">Disk</th>
                        <th scope="col">Version</th>
                        <th scope="col">Watching</th>
                        <th scope="col" class="n">Uptime</th>
                    </tr>
                </thead>
                <tbody>
                    ${nodes.map(row)}
                </tbody>
            </table>
        </div>
    </section>`;
}
