import { revokeNode } from "@pi-controller/access/contract";
import { removeNode } from "@pi-controller/nodes/contract";
import { type NodeView, parseInput, revocationRequestSchema } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { ManualLink } from "../components/help-link.tsx";
import { departureOf, removeOwnNode } from "../connection/other-peers.ts";
import { useClient, useIdentity } from "../context.ts";
import { shownName } from "../format/names.ts";
import { Field, RadioField, useDraft } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { CONFIRMED_AT_OTHER_NODE, PasswordDialog } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { navigate } from "../route/location.ts";
import { useSession } from "../session/session-context.ts";

interface Properties {
  readonly node: NodeView;
  readonly onClose: () => void;
}

/** Asks for confirmation, then removes a manually registered machine. */
export function RemoveDialog({ node, onClose }: Properties) {
  const session = useSession();
  const submission = useSubmission();
  const remove = () =>
    submission.run(async () => {
      await session.client.call(removeNode, { id: node.id });
      session.refreshNow();
      onClose();
      navigate("nodes");
    });
  return (
    <Dialog title={`Remove ${shownName(node)}?`} onClose={onClose}>
      <p>
        <b>{shownName(node)}</b> is removed from the mesh, with its name and labels. Its history is kept until
        it expires.
      </p>
      <p>You can register it again at any time.</p>
      <SubmissionError of={submission} what="Could not remove the node" />
      <div class="actions">
        <Button text="Cancel" onClick={onClose} autoFocus />
        <Button
          text={submission.busy ? "Removing…" : "Remove node"}
          look="danger solid"
          disabled={submission.busy}
          onClick={() => void remove()}
        />
      </div>
    </Dialog>
  );
}

interface RevokeProperties extends Properties {
  /** Called with true when the request is sent, and with false if it fails. */
  readonly onRevoking: (isRevoking: boolean) => void;
}

/** Revokes a node permanently. The user confirms with the node's name and their password. */
export function RevokeDialog({ node, onClose, onRevoking }: RevokeProperties) {
  const client = useClient();
  const session = useSession();
  const identity = useIdentity();
  const [{ typed, reason }, field] = useDraft({ typed: "", reason: "" });
  const [answer, setAnswer] = useState<"" | "no" | "yes">("");
  const stolen = answer === "yes";
  const revoke = async (password: string) => {
    const request = { ...filledIn({ reason: reason.trim() }), stolen, password };
    const parsed = parseInput(revocationRequestSchema, request, "revocation");
    const send = async () => {
      onRevoking(true);
      try {
        return await client.call(revokeNode, { ...parsed, id: node.id }, CONFIRMED_AT_OTHER_NODE);
      } catch (error) {
        onRevoking(false);
        throw error;
      }
    };
    if (node.self) {
      await removeOwnNode(node.name, send);
      identity.recordDeparture(departureOf("revoked", node.name, session.nodes.value?.value ?? []));
      return;
    }
    await send();
    session.refreshNow();
    onClose();
    navigate("nodes");
  };
  return (
    <PasswordDialog
      title={`Revoke ${shownName(node)}?`}
      action="Revoke node"
      busyText="Revoking…"
      danger
      disabled={typed.trim() !== node.name || answer === ""}
      onSubmit={revoke}
      onClose={onClose}
    >
      {node.self && (
        <p class="warning" role="alert">
          <b>This page is served by {shownName(node)}.</b> Your session here ends at once. You can continue on
          another node.
        </p>
      )}
      <div class="stack">
        <RevocationEffects node={node} stolen={stolen} />
      </div>
      {/* Next to the field that has the focus, because a phone scrolls there. */}
      <RadioField
        label="Was it stolen?"
        value={answer}
        onChange={setAnswer}
        choices={[
          ["no", "No, its card is dead, erased or with me"],
          ["yes", "Yes, or somebody else may have its card"],
        ]}
      />
      <Field
        label={`Type ${node.name} to confirm`}
        {...field("typed")}
        autoFocus
        problem={
          typed !== "" && !node.name.startsWith(typed.trim())
            ? "This does not match the name of the node."
            : undefined
        }
      />
      <Field
        label="Reason (optional)"
        {...field("reason")}
        placeholder={stolen ? "stolen" : "dead card"}
        hint="Shown to all admins."
      />
    </PasswordDialog>
  );
}

function RevocationEffects({ node, stolen }: Pick<Properties, "node"> & { readonly stolen: boolean }) {
  return (
    <>
      <p>Within seconds:</p>
      <ul class="bullets">
        <li>all other nodes stop accepting anything from it;</li>
        <li>what was set up through it {stolen ? "is put up for review" : "keeps running"};</li>
        <li>sessions on it {stolen && "and API tokens created on it "}stop working.</li>
      </ul>
      <p>
        If it is in a Kubernetes cluster, it leaves that too. A cluster stops without a majority of its
        servers. <b>A server's disk holds the cluster's keys and Secrets</b>, and revoking does not replace
        them.{" "}
        <ManualLink manual="guides/clusters#lost-or-stolen-nodes">Lost or stolen cluster nodes</ManualLink>
      </p>
      <p>
        <b>Its devices and rules are removed too,</b>{" "}
        {node.self
          ? "for good. To keep them for a new node, revoke it on another node's page."
          : "until a new node replaces it."}{" "}
        <ManualLink manual="recipes/replace-a-card">Replace a dead card</ManualLink>
      </p>
      <p>
        This cannot be undone: to use the node again, set it up from scratch. Nodes that are down learn of it
        when they return.
      </p>
    </>
  );
}
