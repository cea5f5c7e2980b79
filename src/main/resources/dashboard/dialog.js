// Shows dialogs and messages.
import { html, nothing, render } from './lit-html.js';
import { Refused } from './api.js';

const SAID_MILLIS = 10_000;
const dialog = document.getElementById('dialog');
const asked = document.getElementById('asked');
/** An open dialog hides the page, so it has its own region for messages. */
const regions = { page: document.getElementById('said'), dialog: document.getElementById('said-there') };

let content = null;

/** @param view draws the dialog, and is called on every redraw */
export function open(view, kind = '') {
    content = view;
    dialog.className = kind;
    drawDialog();
    if (!dialog.open) dialog.showModal();
}

export function drawDialog() {
    if (content) render(content(), asked);
}

export const close = () => dialog.close();

dialog.addEventListener('close', () => {
    // The event is asynchronous, so another dialog may already be open.
    if (dialog.open) return;
    content = null;
    render(nothing, asked);
    render(nothing, regions.dialog);
});
dialog.addEventListener('click', event => {
    if (event.target === dialog) close();
});

export const closeButton = html`<button @click=${close}>Close</button>`;

/** Asks for confirmation before an action. */
export const confirm = (question, text, answer, then) =>
    open(
        () =>
            html`<h2 id="dialog-title">${question}</h2>
                <p>${text}</p>
                <p class="acts">
                    <button
                        class="main"
                        @click=${() => {
                            close();
                            attempt(then);
                        }}
                    >
                        ${answer}</button
                    ><button @click=${close}>Cancel</button>
                </p>`,
    );

/** Asks the user to enter a name. */
export function askName(question, usual, answer, then) {
    const submit = event => {
        event.preventDefault();
        const field = event.target.elements.name;
        const text = field.value.trim();
        field.setCustomValidity(text.includes('/') ? 'A name cannot contain a slash. Use Move to change the directory.' : '');
        if (!field.reportValidity()) return;
        close();
        if (text && text !== usual) attempt(() => then(text));
    };
    open(
        () =>
            html`<h2 id="dialog-title">${question}</h2>
                <form @submit=${submit}>
                    <input
                        name="name"
                        class="text"
                        aria-labelledby="dialog-title"
                        autocomplete="off"
                        .defaultValue=${usual}
                        @input=${event => event.target.setCustomValidity('')}
                    />
                    <p class="acts">
                        <button class="main">${answer}</button><button type="button" @click=${close}>Cancel</button>
                    </p>
                </form>`,
    );
    const input = asked.querySelector('input');
    input.focus();
    input.setSelectionRange(0, usual.replace(/(.)\.[^.]*$/, '$1').length);
}

let silence = 0;

/** Shows a message, with an Undo button if `undo` is given. */
export function say(text, undo) {
    clearTimeout(silence);
    const said = dialog.open ? regions.dialog : regions.page;
    const hush = () => render(nothing, said);
    render(
        html`<p>
            ${text}${
                undo
                    ? html` <button
                          @click=${() => {
                              hush();
                              attempt(undo);
                          }}
                      >
                          Undo
                      </button>`
                    : nothing
            }
            <button class="icon" aria-label="Dismiss" @click=${hush}>
                <svg class="i" aria-hidden="true"><use href="#i-close"></use></svg>
            </button>
        </p>`,
        said,
    );
    silence = setTimeout(function end() {
        if (said.matches(':hover, :focus-within')) silence = setTimeout(end, SAID_MILLIS);
        else hush();
    }, SAID_MILLIS);
}

/** Runs an action, and shows the error if the node refuses it. */
export async function attempt(what) {
    try {
        return await what();
    } catch (refused) {
        if (!(refused instanceof Refused)) throw refused;
        say(sentence(refused.message));
        return undefined;
    }
}

/** Adds a period. It does not capitalize, because the first word may be a file name. */
export const sentence = text => text + (/[.!?]$/.test(text) ? '' : '.');
