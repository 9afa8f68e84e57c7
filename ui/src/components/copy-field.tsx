import { useRef, useState } from "preact/hooks";
import { useTimeout } from "../time/page-clock.ts";
import { Button } from "./button.tsx";

interface Properties {
  readonly label: string;
  readonly text: string;
  /** Set it to false if copying is not the main action. */
  readonly autoFocus?: boolean;
  /** Shows every line, and scrolls long ones instead of wrapping them. */
  readonly isCode?: boolean;
}

const COPIED_SHOWN_MS = 3000;

/** Read-only text with a copy button, such as a token that is shown only once. */
export function CopyField({ label, text, autoFocus = true, isCode = false }: Properties) {
  const field = useRef<HTMLTextAreaElement>(null);
  const [copied, setCopied] = useState(false);
  useTimeout(() => setCopied(false), copied ? COPIED_SHOWN_MS : null, [copied]);
  const copy = async () => setCopied(await copyText(text, field.current));
  return (
    <div class="rows copy-field">
      <textarea
        ref={field}
        aria-label={label}
        readOnly
        rows={isCode ? text.split("\n").length : rowsOf(text)}
        wrap={isCode ? "off" : undefined}
        value={text}
        spellcheck={false}
        onFocus={(event) => event.currentTarget.select()}
      />
      <Button
        text={copied ? "Copied" : "Copy"}
        icon={copied ? "alive" : "copy"}
        look={autoFocus ? "primary" : undefined}
        autoFocus={autoFocus}
        onClick={() => void copy()}
      />
      <p class="visually-hidden" role="status">
        {copied ? `${label}: copied` : ""}
      </p>
    </div>
  );
}

/** Roughly the number of lines that the text needs on a phone, up to a limit. */
function rowsOf(text: string): number {
  const lines = text.split("\n").map((line) => Math.max(1, Math.ceil(line.length / 44)));
  const total = lines.reduce((sum, count) => sum + count, 0);
  return Math.min(8, total);
}

/** @returns whether the text was copied; if not, it is left selected for the user to copy */
async function copyText(text: string, field: HTMLTextAreaElement | null): Promise<boolean> {
  try {
    // Undefined if the page was served over plain HTTP from another machine.
    await (navigator.clipboard as Clipboard | undefined)?.writeText(text);
    if (window.isSecureContext) return true;
  } catch (error) {
    if (!(error instanceof DOMException)) throw error;
  }
  field?.focus();
  field?.select();
  return document.execCommand("copy");
}
