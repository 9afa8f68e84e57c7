import type { PendingNode } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { useMay, useMayWithAuthority } from "../context.ts";
import { ApproveDialog } from "../nodes/approve-dialog.tsx";
import { PendingList, usePendingNodes, waitingSentence } from "../nodes/pending-nodes.tsx";
import { useSession } from "../session/session-context.ts";
import { ByAddress } from "./by-address.tsx";
import { FromCard } from "./from-card.tsx";
import type { MethodProperties } from "./method.ts";
import { OneLineInstall } from "./one-line-install.tsx";
import { OverSsh } from "./over-ssh.tsx";

type Method = "One-line install" | "SD card" | "Over SSH" | "By address";

/** The ways in which the user may add a node, easiest first. */
function useMethods(): readonly Method[] {
  const mayRegister = useMay()("create", "nodes");
  const mayWithAuthority = useMayWithAuthority();
  const methods: Method[] = [];
  if (mayWithAuthority("create", "join-tokens")) methods.push("One-line install");
  if (mayWithAuthority("approve", "pending-nodes")) methods.push("SD card");
  if (mayRegister) methods.push("Over SSH", "By address");
  return methods;
}

/** Opens the dialog with all ways to add a node. Renders nothing for a user who may use none. */
export function AddNodeButton({ look }: { readonly look?: "primary" }) {
  const { lost } = useSession();
  const methods = useMethods();
  const [open, setOpen] = useState(false);
  if (methods.length === 0) return null;
  return (
    <>
      <Button text="Add node" icon="plus" look={look} disabled={lost.value} onClick={() => setOpen(true)} />
      {open && <AddNodeDialog onClose={() => setOpen(false)} />}
    </>
  );
}

function AddNodeDialog({ onClose }: MethodProperties) {
  const methods = useMethods();
  const pending = usePendingNodes();
  const [method, setMethod] = useState(methods[0]);
  const [command, setCommand] = useState<string | null>(null);
  const [approving, setApproving] = useState<PendingNode | null>(null);
  if (approving !== null) return <ApproveDialog node={approving} onClose={onClose} />;
  const waiting = pending.value ?? [];
  return (
    <Dialog title="Add node" manual="second-pi" onClose={onClose} wide>
      <div class="stack">
        {waiting.length > 0 && (
          <section aria-label="Nodes found">
            <h3>{waitingSentence(waiting)}</h3>
            <PendingList nodes={waiting} onApprove={setApproving} />
          </section>
        )}
        <Problem text={pending.error?.message} />
        <div class="button-group" role="group" aria-label="How to add it">
          {methods.map((each) => (
            <Button key={each} text={each} aria-pressed={each === method} onClick={() => setMethod(each)} />
          ))}
        </div>
        {method === "One-line install" && (
          <OneLineInstall command={command} onCreated={setCommand} onClose={onClose} />
        )}
        {method === "SD card" && <FromCard onFound={setApproving} onClose={onClose} />}
        {method === "Over SSH" && <OverSsh onClose={onClose} />}
        {method === "By address" && <ByAddress onClose={onClose} />}
      </div>
    </Dialog>
  );
}
