import { createJoinToken, listJoinTokens, revokeJoinToken } from "@pi-controller/access/contract";
import { getInstallation, installCommand } from "@pi-controller/provisioning/contract";
import {
  fieldError,
  type JoinTokenView,
  joinTokenRequestSchema,
  type NewJoinToken,
  parseInput,
} from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { CredentialBadge } from "../components/badges.tsx";
import { Button } from "../components/button.tsx";
import { CopyField } from "../components/copy-field.tsx";
import { LoadedTable } from "../components/list-table.tsx";
import { Section } from "../components/panel.tsx";
import { FromNow } from "../components/time.tsx";
import { UserName } from "../components/user-name.tsx";
import { useClient, useMayWithAuthority } from "../context.ts";
import { Field, SelectField, useDraft } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { CONFIRMED, ConfirmDialog, type DialogCallbacks, PasswordDialog } from "../forms/form.tsx";
import { LabelEditor, type LabelRow, labelsOf, repeatedKeys } from "../forms/label-editor.tsx";
import { useLoaded } from "../session/session-context.ts";
import { ShownOnceDialog } from "./shown-once-dialog.tsx";

/** Tokens that let nodes join without approval. */
export function JoinTokensSection() {
  const client = useClient();
  const loaded = useLoaded(async (peer, call) => (await peer.call(listJoinTokens, {}, call)).items);
  const [creating, setCreating] = useState(false);
  const [revoking, setRevoking] = useState<JoinTokenView | null>(null);
  const may = useMayWithAuthority();
  const create = may("create", "join-tokens") && (
    <Button text="New join token" icon="plus" look="primary" onClick={() => setCreating(true)} />
  );
  return (
    <Section
      title="Join tokens"
      manual="second-pi"
      lead="A Raspberry Pi with a join token on its card joins the mesh automatically: flash, plug in, done. Anyone who has the token can add nodes, so keep its lifetime short."
      actions={create}
    >
      <LoadedTable
        label="Join tokens"
        loaded={loaded}
        keyOf={({ id }) => id}
        empty={<p>No join tokens yet. You only need one to add nodes without approving each of them.</p>}
        columns={[
          {
            label: "Label",
            cell: ({ id, label }) => (
              <>
                <b>{label || "no label"}</b> <code>{id}</code>
              </>
            ),
          },
          {
            label: "Nodes get",
            cell: ({ labels = {} }) =>
              Object.entries(labels)
                .map((pair) => pair.join("="))
                .join(", ") || "no labels",
          },
          { label: "State", cell: ({ state }) => <CredentialBadge state={state} /> },
          { label: "Used", cell: usesOf },
          { label: "Expires", cell: ({ expiresAt }) => <FromNow timestamp={expiresAt} /> },
          { label: "Created by", cell: ({ createdBy }) => <UserName name={createdBy} /> },
        ]}
        actions={(token) =>
          token.state === "valid" &&
          may("revoke", "join-tokens", token.id) && (
            <Button
              text="Revoke"
              of={token.label || token.id}
              look="danger"
              onClick={() => setRevoking(token)}
            />
          )
        }
      />
      {creating && <CreateJoinTokenDialog onDone={loaded.reload} onClose={() => setCreating(false)} />}
      {revoking !== null && (
        <ConfirmDialog
          title={`Revoke join token ${revoking.label || revoking.id}?`}
          action="Revoke token"
          busyText="Revoking…"
          onClose={() => setRevoking(null)}
          onSubmit={(password) => client.call(revokeJoinToken, { id: revoking.id, password }, CONFIRMED)}
          onDone={loaded.reload}
        >
          <p>No more nodes can join with it. Nodes that have already joined stay in the mesh.</p>
        </ConfirmDialog>
      )}
    </Section>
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

const lifetimes = [
  ["1", "1 hour"],
  ["24", "1 day"],
  ["168", "1 week"],
  ["720", "30 days"],
  ["8760", "1 year"],
] as const;

/** Creates a join token, and shows it once. */
function CreateJoinTokenDialog({ onDone, onClose }: DialogCallbacks) {
  const client = useClient();
  const [draft, field] = useDraft({ label: "", uses: "1", hours: "24" });
  const [created, setCreated] = useState<NewJoinToken | null>(null);
  const [rows, setRows] = useState<readonly LabelRow[]>([]);
  const create = async (password: string) => {
    if (repeatedKeys(rows).length > 0) throw fieldError("Invalid join token", "labels", "use each key once");
    const request = {
      ...filledIn({ label: draft.label.trim() }),
      labels: labelsOf(rows),
      expiresInHours: Number(draft.hours),
      uses: draft.uses.trim() === "" ? Number.NaN : Number(draft.uses),
      password,
    };
    setCreated(
      await client.call(
        createJoinToken,
        parseInput(joinTokenRequestSchema, request, "join token"),
        CONFIRMED,
      ),
    );
    onDone();
  };
  if (created !== null) return <CreatedDialog token={created} onClose={onClose} />;
  return (
    <PasswordDialog
      title="New join token"
      action="Create token"
      busyText="Creating…"
      onSubmit={create}
      onClose={onClose}
    >
      <Field
        label="Label (optional)"
        {...field("label")}
        autoFocus
        placeholder="greenhouse"
        hint="Helps you find it in the list."
      />
      <Field label="Number of nodes that can join" {...field("uses")} inputMode="numeric" />
      <SelectField label="Valid for" {...field("hours", "expiresInHours")} choices={lifetimes} />
      <LabelEditor legend="Labels for the nodes that join" rows={rows} onChange={setRows} />
    </PasswordDialog>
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
