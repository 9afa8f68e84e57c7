import { enableSearch } from "./search-box.ts";

/** The width from which manual.css shows the outline beside the text. */
const WIDE = "(min-width: 1200px)";

const COPIED_MS = 1_500;

function addCopyButton(block: HTMLElement): void {
  const button = document.createElement("button");
  button.className = "copy";
  button.textContent = "Copy";
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(block.textContent);
    button.textContent = "Copied";
    setTimeout(() => (button.textContent = "Copy"), COPIED_MS);
  };
  button.addEventListener("click", () => void copy());
  block.before(button);
}

const box = document.querySelector<HTMLElement>(".search");
if (box !== null) enableSearch(box, new URL(".", import.meta.url));
// Browsers offer the clipboard only on secure pages.
if (window.isSecureContext) document.querySelectorAll("pre").forEach(addCopyButton);
document.querySelector(".outline details")?.toggleAttribute("open", window.matchMedia(WIDE).matches);

// Scrolls the sidebar, but not the page, to the current entry.
const contents = document.getElementById("contents");
const current = contents?.querySelector<HTMLElement>("[aria-current]");
if (contents && current) contents.scrollTop = current.offsetTop - contents.clientHeight / 2;
