import "./provisioning.css";
import { type Provisioning, provisionNode } from "@pi-controller/provisioning/contract";
import type { NodeView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Fingerprint } from "../components/badges.tsx";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient, useMay } from "../context.ts";
import { Checkbox, Field, PasswordField, PemField, SelectField, useDraft } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { CONFIRMED, PasswordDialog } from "../forms/form.tsx";
import { LatestOperation } from "../operations/operation-panel.tsx";
import { useLatestOperation } from "../operations/use-operation.ts";
import { query } from "../route/location.ts";
import { useLoaded, useSession } from "../session/session-context.ts";
import { useTimeout } from "../time/page-clock.ts";

/** What can be done with a machine that was registered by hand: have the peer installed, and watch that. */
export function InstallationPanel({ node }: { readonly node: NodeView }) {
  const { lost } = useSession();
  const may = useMay();
  /** A user who comes from the list of found machines has asked for it already. */
  const [isOpen, setOpen] = useState(() => query.value.has("install"));
  const latest = useLatestOperation(node.id);
  const isRunning = latest.value !== null && latest.value.endedAt === null;
  const mayInstall = may("update", "nodes", node.id) && may("create", "join-tokens");
  return (
    <>
      <section class="panel" aria-label="Installation">
        <div class="section-head">
          <p>Pi-Controller is not installed on this machine yet, so there are no measurements.</p>
          {mayInstall && !isRunning && (
            <Button text="Install" look="primary" disabled={lost.value} onClick={() => setOpen(true)} />
          )}
        </div>
      </section>
      <LatestOperation latest={latest} />
      {isOpen && mayInstall && (
        <InstallDialog node={node} onStarted={latest.replace} onClose={() => setOpen(false)} />
      )}
    </>
  );
}

interface InstallProperties {
  readonly node: NodeView;
  readonly onStarted: (operation: NonNullable<Provisioning["operation"]>) => void;
  readonly onClose: () => void;
}

const ways = [
  ["password", "Password"],
  ["key", "Private key"],
] as const;

const TYPED_AFTER_MS = 500;

/** Installs the peer on a machine by SSH: its host key is compared first, then somebody logs in. */
function InstallDialog({ node, onStarted, onClose }: InstallProperties) {
  const client = useClient();
  const [portText, setPortText] = useState("22");
  const [port, setPort] = useState<number | null>(22);
  const isPort = /^\d{1,5}$/.test(portText) && Number(portText) > 0 && Number(portText) < 65_536;
  // Not every number on the way to the one that is typed.
  useTimeout(() => setPort(isPort ? Number(portText) : null), TYPED_AFTER_MS, [portText]);
  const found = useLoaded(
    async (peer, call) =>
      port === null ? null : { port, ...(await peer.call(provisionNode, { id: node.id, port }, call)) },
    [node.id, port],
  );
  // The previous port's answer stays loaded until the next one arrives.
  const isCurrent = found.error === null && String(found.value?.port) === portText;
  const hostKey = isCurrent ? (found.value?.hostKey ?? null) : null;
  /** The key that the user has compared: none that came later counts as compared. */
  const [comparedKey, setComparedKey] = useState<string | null>(null);
  const isCompared = hostKey !== null && comparedKey === hostKey;
  const [draft, field] = useDraft({
    userName: "pi",
    way: "password",
    sshPassword: "",
    privateKey: "",
    passphrase: "",
  });
  const { userName, way, sshPassword, privateKey, passphrase } = draft;
  const install = async (password: string) => {
    if (hostKey === null || !isCompared || port === null) return;
    const login =
      way === "password" ? { sshPassword } : { privateKey, ...filledIn({ passphrase, sshPassword }) };
    const { operation } = await client.call(
      provisionNode,
      { id: node.id, port, hostKey, userName, password, ...login },
      CONFIRMED,
    );
    if (operation !== null) onStarted(operation);
    onClose();
  };
  const secret = way === "password" ? sshPassword : privateKey;
  return (
    <PasswordDialog
      title={`Install Pi-Controller on ${node.name}`}
      action="Install"
      busyText="Starting…"
      disabled={!isCompared || userName === "" || secret === ""}
      onSubmit={install}
      onClose={onClose}
    >
      <LoadedContent loaded={{ ...found, value: hostKey }}>
        {(shownKey) => (
          <div class="stack">
            <p>{node.address} identifies itself with this SSH host key:</p>
            <p class="host-key">
              <Fingerprint text={shownKey} />
            </p>
            <p>
              Check that it is the right machine before you send it a password. On its own screen and
              keyboard, run <code>ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub</code> and compare the
              result.
            </p>
            <Checkbox value={isCompared} onChange={(checked) => setComparedKey(checked ? shownKey : null)}>
              The machine shows the same key
            </Checkbox>
          </div>
        )}
      </LoadedContent>
      <Field
        label="SSH port"
        value={portText}
        onInput={setPortText}
        inputMode="numeric"
        problem={isPort ? undefined : "Enter a number from 1 to 65535."}
      />
      <Field label="User on that machine" {...field("userName")} hint="root, or a user who can use sudo." />
      <SelectField label="Log in with" {...field("way")} choices={ways} />
      {way === "password" ? (
        <PasswordField
          label={`Password of ${userName === "" ? "that user" : userName}`}
          {...field("sshPassword")}
          kind="new-password"
          hint="For SSH and sudo. It is only kept in memory, until the installation ends."
        />
      ) : (
        <>
          <PemField
            label="Private key"
            {...field("privateKey")}
            hint="In OpenSSH, PEM, PKCS#8 or PuTTY format. It is only kept in memory, until the installation ends."
          />
          <PasswordField
            label="Passphrase of the key (if any)"
            {...field("passphrase")}
            kind="new-password"
          />
          <PasswordField
            label="Password of that user (if needed)"
            {...field("sshPassword")}
            kind="new-password"
            hint="For sudo, or for a server that requires both a key and a password."
          />
        </>
      )}
    </PasswordDialog>
  );
}
