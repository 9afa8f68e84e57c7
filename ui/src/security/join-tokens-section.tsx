import { createJoinToken, listJoinTokens, revokeJoinToken } from "@pi-controller/access/contract";
import { getInstallation, installCommand } from "@pi-controller/provisioning/contract";
import type { JoinTokenView, NewJoinToken } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { CredentialBadge } from "../components/badges.tsx";
import { CopyField } from "../components/copy-field.tsx";
import { FromNow } from "../components/time.tsx";
import { UserName } from "../components/user-name.tsx";
import { Field, SelectField } from "../forms/fields.tsx";
import { filledIn, numberIn } from "../forms/filled-in.ts";
import { LabelEditor, labelsOf, repeatedKeys, rowsOf } from "../forms/label-editor.tsx";
import { FieldValue } from "../resources/differences.tsx";
import { resourceOf } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";
import { useLoaded } from "../session/session-context.ts";
import { ShownOnceDialog } from "./shown-once-dialog.tsx";

const lifetimes = [
  ["1", "1 hour"],
  ["24", "1 day"],
  ["168", "1 week"],
  ["720", "30 days"],
  ["8760", "1 year"],
] as const;

const joinTokens = resourceOf({
  noun: "token",
  list: listJoinTokens,
  create: createJoinToken,
  contract: {},
  remove: revokeJoinToken,
  words: { add: "New join token", remove: "Revoke" },
  draftOf: (_token?: JoinTokenView) => ({ label: "", uses: "1", hours: "24", rows: rowsOf({}) }),
  titleOf: ({ id, label }) => label || id,
  mayRemove: ({ state }) => state === "valid",
  useRemoval: () => ({
    fields: <p>No more nodes can join with it. Nodes that have already joined stay in the mesh.</p>,
  }),
  columns: [
    {
      label: "Label",
      cell: ({ id, label }) => (
        <>
          <b>{label || "no label"}</b> <code>{id}</code>
        </>
      ),
    },
    { label: "Nodes get", cell: (token) => <FieldValue field="labels" of={token} /> },
    { label: "State", cell: ({ state }) => <CredentialBadge state={state} /> },
    { label: "Used", cell: usesOf },
    { label: "Expires", cell: ({ expiresAt }) => <FromNow timestamp={expiresAt} /> },
    { label: "Created by", cell: ({ createdBy }) => <UserName name={createdBy} /> },
  ],
  useForm({ change, draft: { hours, label, rows, uses }, field }) {
    const [created, setCreated] = useState<NewJoinToken | null>(null);
    const request = {
      ...filledIn({ label: label.trim() }),
      labels: labelsOf(rows),
      expiresInHours: Number(hours),
      uses: numberIn(uses),
    };
    return {
      action: "Create token",
      busyText: "Creating…",
      disabled: repeatedKeys(rows).length > 0,
      async submit(send) {
        setCreated(await send(createJoinToken, request));
        return false;
      },
      outcome: created !== null && ((onClose) => <CreatedDialog token={created} onClose={onClose} />),
      fields: (
        <>
          <Field
            label="Label (optional)"
            {...field("label")}
            autoFocus
            placeholder="greenhouse"
            hint="Helps you find it in the list."
          />
          <Field label="Number of nodes that can join" {...field("uses")} inputMode="numeric" />
          <SelectField label="Valid for" {...field("hours", "expiresInHours")} choices={lifetimes} />
          <LabelEditor
            legend="Labels for the nodes that join"
            rows={rows}
            onChange={(changed) => change({ rows: changed })}
          />
        </>
      ),
    };
  },
});

/** Tokens that let nodes join without approval. */
export function JoinTokensSection() {
  return (
    <ResourceList
      resource={joinTokens}
      title="Join tokens"
      manual="second-pi"
      lead="A Raspberry Pi with a join token on its card joins the mesh automatically: flash, plug in, done. Anyone who has the token can add nodes, so keep its lifetime short."
      empty="No join tokens yet. You only need one to add nodes without approving each of them."
    />
  );
}

function usesOf({ used, uses }: JoinTokenView) {
  const text = `${used} of ${uses}`;
  return used > uses ? (
    <span class="problem">{text}: more than allowed, because nodes were disconnected from each other</span>
  ) : (
    text
  );
}

function CreatedDialog({ token, onClose }: { readonly token: NewJoinToken; readonly onClose: () => void }) {
  const { value: installation } = useLoaded((client, call) => client.call(getInstallation, {}, call), []);
  return (
    <ShownOnceDialog
      title="Your join token"
      warning="You cannot look it up later."
      label="Join token"
      secret={token.token}
      onClose={onClose}
    >
      <p>
        It admits {token.uses === 1 ? "one node" : `${token.uses} nodes`} and expires{" "}
        <FromNow timestamp={token.expiresAt} />.
      </p>
      {installation !== null && (
        <>
          <h3>Install with one line</h3>
          <p>
            Run this on a Raspberry Pi with a 64-bit Raspberry Pi OS. It downloads Pi-Controller from this
            node and joins the mesh automatically.
          </p>
          <CopyField label="Command" text={installCommand(installation, token.token)} autoFocus={false} />
        </>
      )}
      <h3>Put it on a card</h3>
      <ol class="steps">
        <li>
          Flash Pi-Controller’s card image, and leave the card in the reader: its boot partition appears as a
          drive.
        </li>
        <li>
          On that drive, create a file named <code>join-token</code> that contains only the token.
        </li>
        <li>
          Insert the card into the Raspberry Pi and power it on. The file is deleted once the node has joined.
        </li>
      </ol>
      <p class="muted">
        Without a card: put the same file into the data directory of a new node, or pass it with{" "}
        <code>--join-token-file</code>, and start the node.
      </p>
    </ShownOnceDialog>
  );
}
