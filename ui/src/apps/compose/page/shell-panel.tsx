import { type AppView, openAppShell } from "@pi-controller/apps/contract";
import type { TerminalSession } from "@pi-controller/jobs/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { Panel } from "../../../components/panel.tsx";
import { useClient, useMay } from "../../../context.ts";
import { InlineSelect } from "../../../forms/fields.tsx";
import { CONFIRMED_AT_OTHER_NODE, PasswordDialog } from "../../../forms/form.tsx";
import { useNameOf } from "../../../session/session-context.ts";
import { INITIAL_SIZE, TerminalScreen } from "../../../terminal/terminal-panel.tsx";

/** A shell in one of an app's containers. Leaving the page closes it. */
export function ShellPanel({ app: { instances, name } }: { readonly app: AppView }) {
  const client = useClient();
  const may = useMay();
  const nameOf = useNameOf();
  const [isAsking, setIsAsking] = useState(false);
  const [chosen, setChosen] = useState("");
  const [shell, setShell] = useState<{ label: string; session: TerminalSession } | null>(null);
  const containers = instances
    .filter(({ node, state }) => state !== "unknown" && may("create", "terminals", node))
    .flatMap(({ node, services }) =>
      services
        .filter(({ state }) => state === "running")
        .map(({ name: service }) => ({
          node,
          service,
          label: instances.length > 1 ? `${service} on ${nameOf(node)}` : service,
        })),
    );
  const container = containers.find(({ label }) => label === chosen) ?? containers[0];
  if (shell !== null)
    return (
      <section class="panel" aria-label="Shell">
        <div class="panel-title">
          <h2>Shell in {shell.label}</h2>
          <Button text="Close shell" onClick={() => setShell(null)} />
        </div>
        <TerminalScreen session={shell.session} />
      </section>
    );
  if (container === undefined) return null;
  const { label, node, service } = container;
  const open = (password: string) =>
    client.call(openAppShell, { name, node, service, password, ...INITIAL_SIZE }, CONFIRMED_AT_OTHER_NODE);
  return (
    <Panel title="Shell">
      <div class="toolbar">
        <InlineSelect
          label="Container"
          value={label}
          choices={containers.map((each) => [each.label, each.label] as const)}
          onChange={setChosen}
        />
        <Button text="Open shell" onClick={() => setIsAsking(true)} />
      </div>
      {isAsking && (
        <PasswordDialog
          title={`Open a shell in ${label}`}
          action="Open"
          busyText="Opening…"
          autoFocus
          onSubmit={open}
          onDone={(session) => setShell({ label, session })}
          onClose={() => setIsAsking(false)}
        >
          <p class="muted">The audit log records that you opened it, but not what you type.</p>
        </PasswordDialog>
      )}
    </Panel>
  );
}
