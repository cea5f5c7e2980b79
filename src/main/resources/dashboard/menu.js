// The context menu.
import { html, render } from './lit-html.js';

const MARGIN_PIXELS = 8;

const menu = Object.assign(document.createElement('div'), { className: 'context', popover: 'manual', role: 'menu' });
menu.ariaLabel = 'Actions';
let opener = null;

function close() {
    if (!menu.matches(':popover-open')) return;
    menu.hidePopover();
    opener?.focus({ preventScroll: true });
}

// Close the menu manually, because on Linux the browser would close it when the right button is released.
addEventListener('pointerdown', event => !menu.contains(event.target) && close());
for (const event of ['wheel', 'hashchange', 'blur']) addEventListener(event, close);
menu.addEventListener('keydown', event => {
    const items = [...menu.querySelectorAll('button:enabled')];
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    event.stopPropagation();
    if (by) items.at((items.indexOf(event.target) + by) % items.length).focus();
    else if (['Escape', 'Tab'].includes(event.key)) close();
    else return;
    event.preventDefault();
});

/** Shows the actions, given as `[{label, key, run, isOff}]`. */
export function showMenu(actions, { clientX, clientY }) {
    const item = ({ label, key, run, isOff }) => {
        const choose = () => {
            close();
            run();
        };
        return html`<button role="menuitem" ?disabled=${isOff} @click=${choose}>${label}<kbd aria-hidden="true">${key}</kbd></button>`;
    };
    opener = document.activeElement;
    render(actions.map(item), menu);
    document.querySelector('.top').append(menu);
    menu.showPopover();
    menu.style.left = `${Math.min(clientX, innerWidth - menu.offsetWidth - MARGIN_PIXELS)}px`;
    menu.style.top = `${Math.min(clientY, innerHeight - menu.offsetHeight - MARGIN_PIXELS)}px`;
    menu.querySelector('button:enabled')?.focus();
}
