// Shows the name and the role of the user.
import { html, nothing } from './lit-html.js';
import { closeButton, open } from './dialog.js';
import { command, icon, name } from './parts.js';
import { state } from './state.js';

const ROLES = {
    read: ['read-only', 'You may view and download all files, but not change them.'],
    guest: [
        'user',
        'You may read, add and delete files as their permissions allow, and restore your own files. Only administrators (root and the group lockstep) may rename, move, copy, rewind and manage nodes.',
    ],
    write: ['read-write', 'You may read, change and restore all files. Only administrators may manage nodes.'],
    admin: ['administrator', 'You may manage all files, their history and the nodes.'],
};

export const badge = () =>
    html`${icon('person')}<span>${name(state.me.name)} <small>${ROLES[state.me.role][0]}</small></span>`;

const more = ({ role, name: user }) =>
    role === 'guest'
        ? html`<p>For full access, ask root to run:</p>
              ${command(`adduser ${user} lockstep`)}`
        : html`<p>For more access, ask an administrator for a link from:</p>
              ${command(`lockstep dashboard --role ${role === 'read' ? 'write' : 'admin'}`)}`;

export const explain = () =>
    open(
        () =>
            html`<h2 id="dialog-title">You are ${name(state.me.name)} on ${state.cluster?.node}</h2>
                <p>${ROLES[state.me.role][1]}</p>
                ${state.me.readOnly ? html`<p>${state.me.readOnly}</p>` : nothing}
                ${state.me.role === 'admin' ? nothing : more(state.me)}
                <p class="acts">${closeButton}</p>`,
    );
