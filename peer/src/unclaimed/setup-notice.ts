import { renderUnicodeCompact } from "uqr";

export interface SetupNotice {
  readonly nodeName: string;
  readonly fingerprint: string;
  /** Formatted as `XXXXX-XXXXX-XXXXX-XXXXX`. */
  readonly setupCode: string;
  /** The set-up page's URL, with the code in the fragment, which browsers never send. */
  readonly url: string;
  /** The page's other URLs, best first. */
  readonly otherUrls: readonly string[];
  /** SHA-256 of the certificate that the page is served with, null where it is plain HTTP. */
  readonly certificateFingerprint: string | null;
}

/** Formats the set-up instructions for a new node's console, with the code as text and as a QR code. */
export function setupNotice(notice: SetupNotice): string {
  const lines = [
    `${notice.nodeName} is ready to be set up.`,
    "",
    `  Set-up code   ${notice.setupCode}`,
    `  Fingerprint   ${notice.fingerprint}`,
    ...(notice.certificateFingerprint === null ? [] : [`  Certificate   ${notice.certificateFingerprint}`]),
    "",
    `Open ${[notice.url.replace(/#.*/, ""), ...notice.otherUrls.slice(0, 2)].join("\n  or ")}`,
    "to create a new mesh. To add this node to an existing mesh, approve it",
    "under Nodes in the web UI of that mesh, with this code. Or scan:",
    "",
    renderUnicodeCompact(notice.url),
    "",
  ];
  return `\n${lines.join("\n")}\n`;
}
