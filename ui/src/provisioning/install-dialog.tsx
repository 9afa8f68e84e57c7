import { type Provisioning, provisionNode } from "@pi-controller/provisioning/contract";
import type { NodeView } from "@pi-controller/schema";
import { useClient } from "../context.ts";
import { shownName } from "../format/names.ts";
import { Field, MultilineField, PasswordField, SelectField, useDraft } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { CONFIRMED, PasswordDialog } from "../forms/form.tsx";
import { HostKeyFields, useHostKeyCheck } from "./host-key.tsx";

interface InstallProperties {
  readonly node: NodeView;
  readonly onStarted: (operation: NonNullable<Provisioning["operation"]>) => void;
  readonly onClose: () => void;
}

const loginMethods = [
  ["password", "Password"],
  ["key", "Private key"],
] as const;

/** Installs Pi-Controller on a machine over SSH, or upgrades it on a node. The user verifies its host key before any credentials are sent. */
export function InstallDialog({ node, onStarted, onClose }: InstallProperties) {
  const client = useClient();
  const check = useHostKeyCheck(node.id);
  const [draft, field] = useDraft({
    userName: "pi",
    method: "password",
    sshPassword: "",
    privateKey: "",
    passphrase: "",
  });
  const { userName, method, sshPassword, privateKey, passphrase } = draft;
  const install = async (password: string) => {
    if (check.verified === null) return;
    const login =
      method === "password" ? { sshPassword } : { privateKey, ...filledIn({ passphrase, sshPassword }) };
    const { operation } = await client.call(
      provisionNode,
      { id: node.id, ...check.verified, userName, password, ...login },
      CONFIRMED,
    );
    if (operation !== null) onStarted(operation);
    onClose();
  };
  const secret = method === "password" ? sshPassword : privateKey;
  const action = node.kind === "peer" ? "Upgrade" : "Install";
  return (
    <PasswordDialog
      title={`${action} Pi-Controller on ${shownName(node)}`}
      action={action}
      busyText="Starting…"
      disabled={check.verified === null || userName === "" || secret === ""}
      onSubmit={install}
      onClose={onClose}
    >
      <HostKeyFields node={node} check={check} />
      <Field label="SSH user" {...field("userName")} hint="root, or a user who can use sudo." />
      <SelectField label="Log in with" {...field("method")} choices={loginMethods} />
      {method === "password" ? (
        <PasswordField
          label={`Password for ${userName === "" ? "that user" : userName}`}
          {...field("sshPassword")}
          kind="new-password"
          hint="For SSH and sudo. It is only kept in memory, until the installation ends."
        />
      ) : (
        <>
          <MultilineField
            label="Private key"
            {...field("privateKey")}
            hint="In OpenSSH, PEM, PKCS#8 or PuTTY format. It is only kept in memory, until the installation ends."
          />
          <PasswordField label="Key passphrase (if any)" {...field("passphrase")} kind="new-password" />
          <PasswordField
            label="User’s password (if needed)"
            {...field("sshPassword")}
            kind="new-password"
            hint="For sudo, or for a server that requires both a key and a password."
          />
        </>
      )}
    </PasswordDialog>
  );
}
