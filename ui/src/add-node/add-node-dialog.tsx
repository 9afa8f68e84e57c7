import type { PendingNode } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { ApproveDialog } from "../nodes/approve-dialog.tsx";
import { PendingList } from "../nodes/pending-nodes.tsx";
import { usePendingNodes, waitingSentence } from "../nodes/use-pending-nodes.ts";
import { AlreadyInstalled } from "./already-installed.tsx";
import { ByAddress } from "./by-address.tsx";
import { JoinFile } from "./join-file.tsx";
import type { MethodProperties } from "./method.ts";
import { OneLineInstall } from "./one-line-install.tsx";
import { OverSsh } from "./over-ssh.tsx";
import { useMethods } from "./use-methods.ts";

export function AddNodeDialog({ onClose }: MethodProperties) {
  const methods = useMethods();
  const pending = usePendingNodes();
  const [method, setMethod] = useState(methods[0]);
  const [file, setFile] = useState<string | null>(null);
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
        {method === "SD card" && <JoinFile file={file} onCreated={setFile} onClose={onClose} />}
        {method === "One-line install" && (
          <OneLineInstall command={command} onCreated={setCommand} onClose={onClose} />
        )}
        {method === "Already installed" && <AlreadyInstalled onFound={setApproving} onClose={onClose} />}
        {method === "Over SSH" && <OverSsh onClose={onClose} />}
        {method === "By address" && <ByAddress onClose={onClose} />}
      </div>
    </Dialog>
  );
}
