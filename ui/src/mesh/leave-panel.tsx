import { leaveMesh } from "@pi-controller/access/contract";
import { confirmationSchema, parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Panel } from "../components/panel.tsx";
import { departureOf, removeOwnNode } from "../connection/other-peers.ts";
import { useClient, useIdentity, useMayWithAuthority } from "../context.ts";
import { Field } from "../forms/fields.tsx";
import { CONFIRMED_AT_OTHER_NODE, PasswordDialog } from "../forms/form.tsx";
import { useNodes, usePeerDisplayName, usePeerName, useSession } from "../session/session-context.ts";

/** Removes the serving node from the mesh. Renders nothing for a user without that right. */
export function LeavePanel() {
  const { mesh, lost } = useSession();
  const name = usePeerDisplayName();
  const [leaving, setLeaving] = useState(false);
  const id = mesh.value?.value.node;
  const mayLeave = useMayWithAuthority()("revoke", "nodes");
  if (!mayLeave || id === undefined) return null;
  return (
    <Panel title="Leave mesh" manual="guides/mesh#leaving-a-mesh">
      <p>
        Removes {name} from the mesh and erases its keys and data, so that you can move it to another mesh or
        give it away. If a node is lost or stolen, open its page and revoke it instead.
      </p>
      <Button text="Leave mesh…" look="danger" disabled={lost.value} onClick={() => setLeaving(true)} />
      {leaving && <LeaveDialog onClose={() => setLeaving(false)} />}
    </Panel>
  );
}

function LeaveDialog({ onClose }: { readonly onClose: () => void }) {
  const name = usePeerName();
  const client = useClient();
  const identity = useIdentity();
  const nodes = useNodes();
  const [typed, setTyped] = useState("");
  const others = nodes.filter((node) => !node.self && node.kind === "peer");
  const leave = async (password: string) => {
    const confirmation = parseInput(confirmationSchema, { password }, "confirmation");
    await removeOwnNode(name, () => client.call(leaveMesh, confirmation, CONFIRMED_AT_OTHER_NODE));
    identity.recordDeparture(departureOf("left", name, nodes));
  };
  return (
    <PasswordDialog
      title={`Remove ${name} from the mesh?`}
      action="Leave mesh"
      busyText="Leaving…"
      danger
      disabled={typed.trim() !== name}
      onSubmit={leave}
      onClose={onClose}
    >
      {others.length === 0 && (
        <p class="warning" role="alert">
          <b>This is the only node.</b> If it leaves, the mesh is deleted with all its users, roles and
          tokens.
        </p>
      )}
      <ul class="bullets">
        <li>Its keys and its copy of the mesh’s data are erased. This cannot be undone.</li>
        {others.length > 0 && (
          <li>
            Its devices, rules and history are erased. To pass them on to another Pi, shut this one down and
            choose <b>Replace</b> on its page instead.
          </li>
        )}
        <li>Your session here ends{others.length === 0 ? "." : ". You can continue on another node."}</li>
        <li>It restarts with a new set-up code, and can be added to any mesh.</li>
      </ul>
      <Field
        label={`Type ${name} to confirm`}
        value={typed}
        onInput={setTyped}
        autoFocus
        problem={
          typed !== "" && !name.startsWith(typed.trim())
            ? "This does not match the name of this node."
            : undefined
        }
      />
    </PasswordDialog>
  );
}
