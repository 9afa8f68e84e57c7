import { openTerminal, type TerminalSession } from "@pi-controller/jobs/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { HelpLink } from "../components/help-link.tsx";
import { lazyPage } from "../components/pages.tsx";
import { useClient } from "../context.ts";
import type { NodeProperties } from "../features/define-feature.ts";
import { shownName } from "../format/names.ts";
import { Checkbox } from "../forms/fields.tsx";
import { CONFIRMED_AT_OTHER_NODE, PasswordDialog } from "../forms/form.tsx";

/** xterm.js is large, so it is loaded only when a terminal opens. */
export const TerminalScreen = lazyPage(async () => (await import("./terminal-screen.tsx")).TerminalScreen);

/** Until the screen has been measured. */
export const INITIAL_SIZE = { columns: 80, rows: 24 };

/** A shell on a node. Leaving the node's page closes it. */
export function TerminalPanel({ node }: NodeProperties) {
  const [opened, setOpened] = useState<TerminalSession | null>(null);
  const [isAsking, setAsking] = useState(false);
  // The page is reused for the next node, which must not show this one's terminal.
  if (opened !== null && opened.node !== node.id) setOpened(null);
  const session = opened?.node === node.id ? opened : null;
  return (
    <section class="panel" aria-label="Terminal">
      <div class="panel-title">
        <h2>Terminal</h2>
        <HelpLink manual="guides/terminal" />
        {session === null ? (
          <Button text="Open terminal" onClick={() => setAsking(true)} />
        ) : (
          <Button text="Close terminal" onClick={() => setOpened(null)} />
        )}
      </div>
      {session !== null && <TerminalScreen key={session.id} session={session} />}
      {isAsking && <OpenDialog node={node} onOpened={setOpened} onClose={() => setAsking(false)} />}
    </section>
  );
}

interface DialogProperties extends NodeProperties {
  readonly onOpened: (session: TerminalSession) => void;
  readonly onClose: () => void;
}

function OpenDialog({ node, onClose, onOpened }: DialogProperties) {
  const client = useClient();
  const [asRoot, setAsRoot] = useState(false);
  return (
    <PasswordDialog
      title={`Open a terminal on ${shownName(node)}`}
      action="Open"
      busyText="Opening…"
      autoFocus
      onSubmit={(password) =>
        client.call(
          openTerminal,
          { node: node.id, asRoot, password, ...INITIAL_SIZE },
          CONFIRMED_AT_OTHER_NODE,
        )
      }
      onDone={onOpened}
      onClose={onClose}
    >
      <p class="muted">The audit log records that you opened it, but not what you type.</p>
      <Checkbox value={asRoot} onChange={setAsRoot}>
        Run as root, if the node allows it
      </Checkbox>
    </PasswordDialog>
  );
}
