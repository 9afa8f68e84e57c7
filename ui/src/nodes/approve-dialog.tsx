import { approveNode, approveNodeWithLogin } from "@pi-controller/access/contract";
import { approvalSchema, loginApprovalSchema, type PendingNode, parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Fingerprint } from "../components/badges.tsx";
import { DoneDialog } from "../components/dialog.tsx";
import { Facts } from "../components/panel.tsx";
import { useClient } from "../context.ts";
import { hostOfMultiaddr } from "../format/names.ts";
import { filledIn } from "../forms/filled-in.ts";
import { CONFIRMED_AT_OTHER_NODE, PasswordDialog } from "../forms/form.tsx";
import { LabelEditor, type LabelRow, labelsOf, repeatedKeys } from "../forms/label-editor.tsx";
import { NameField } from "../forms/name-field.tsx";
import { useNodes, useSession } from "../session/session-context.ts";
import { CodeField } from "../setup/code-field.tsx";
import { isFilledIn, NO_LOGIN, PiLoginFields } from "../setup/pi-login.tsx";
import { readSetupCode } from "../setup/setup-code.ts";

interface Properties {
  readonly node: PendingNode;
  readonly onClose: () => void;
}

/** Approves a pending node. The set-up code or the Pi's login authenticates the node, and the password the admin. */
export function ApproveDialog({ node, onClose }: Properties) {
  const client = useClient();
  const session = useSession();
  const [code, setCode] = useState("");
  const [usesLogin, setUsesLogin] = useState(node.acceptsLogin === true);
  const [login, setLogin] = useState(NO_LOGIN);
  const [name, setName] = useState(node.name);
  const [rows, setRows] = useState<readonly LabelRow[]>([]);
  const [admitted, setAdmitted] = useState<PendingNode | null>(null);
  const entered = readSetupCode(code);
  const completeCode = entered.state === "complete" ? entered.code : "";
  const hasProof = usesLogin ? isFilledIn(login) : completeCode !== "";

  const approve = async (password: string) => {
    const labels = labelsOf(rows);
    const approval = {
      ...filledIn({ name: name.trim() }),
      ...(Object.keys(labels).length === 0 ? {} : { labels }),
      password,
    };
    if (usesLogin) {
      const parsed = parseInput(loginApprovalSchema, { ...approval, ...login }, "approval");
      setAdmitted(
        await client.call(approveNodeWithLogin, { ...parsed, id: node.id }, CONFIRMED_AT_OTHER_NODE),
      );
    } else {
      const parsed = parseInput(approvalSchema, { ...approval, code: completeCode }, "approval");
      setAdmitted(await client.call(approveNode, { ...parsed, id: node.id }, CONFIRMED_AT_OTHER_NODE));
    }
    session.refreshNow();
  };

  if (admitted !== null)
    return <Approved node={admitted} wantedName={name.trim() || node.name} onClose={onClose} />;
  return (
    <PasswordDialog
      title={`Approve ${node.name}?`}
      action="Approve"
      busyText="Approving…"
      disabled={!hasProof || repeatedKeys(rows).length > 0}
      onSubmit={approve}
      onClose={onClose}
    >
      <Facts
        facts={[
          ["Fingerprint", <Fingerprint key="fingerprint" text={node.fingerprint} />],
          ["Address", <Address key="address" addresses={node.addresses} />],
        ]}
      />
      {usesLogin ? (
        <PiLoginFields login={login} onChange={setLogin} onUseCode={() => setUsesLogin(false)} />
      ) : (
        <>
          <p>
            Compare the fingerprint with the one on the node’s own page or console. If they differ, this is
            not your node: do not enter the code.
          </p>
          <CodeField value={code} onInput={setCode} autoFocus />
        </>
      )}
      <NameField label="Name" value={name} onInput={setName} name="name" />
      <LabelEditor rows={rows} onChange={setRows} />
    </PasswordDialog>
  );
}

function Approved({ node, wantedName, onClose }: Properties & { readonly wantedName: string }) {
  const nodes = useNodes();
  const member = nodes.find(({ id }) => id === node.id);
  const namesake = nodes.find(({ id, name }) => name === wantedName && id !== node.id);
  return (
    <DoneDialog title={`${node.name} approved`} onClose={onClose}>
      {member?.membership.state === "alive"
        ? "It is now a member of the mesh."
        : "It is restarting as a member of the mesh… You don’t have to wait here."}
      {namesake?.kind === "peer" && node.name !== wantedName && (
        <>
          {` Another node is called ${wantedName}. To give the new one its name, devices and rules, `}
          <a href={`replacements?node=${namesake.id}`} onClick={onClose}>
            replace {wantedName}
          </a>
          .
        </>
      )}
    </DoneDialog>
  );
}

/** A node's first address, with all of them on hover. */
export function Address({ addresses }: { readonly addresses: readonly string[] }) {
  const [best] = addresses;
  if (best === undefined) return <span class="muted">unknown</span>;
  return <code title={addresses.join("\n")}>{hostOfMultiaddr(best)}</code>;
}
