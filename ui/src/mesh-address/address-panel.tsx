import {
  getMeshAddress,
  type MeshAddress,
  removeMeshAddress,
  setMeshAddress,
} from "@pi-controller/mesh-address/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { HelpLink } from "../components/help-link.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { List } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { Field, useDraft } from "../forms/fields.tsx";
import { FormDialog } from "../forms/form.tsx";
import { useRevisedSave, WithLatest } from "../forms/revision.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { useLoaded, useNameOf, useSession } from "../session/session-context.ts";
import { useTimeout } from "../time/page-clock.ts";

/** The peer probes the address for two seconds, and then starts the root helper. */
const CHECKED = { timeoutMs: 20_000 };

const RETRY_MS = 3_000;

/** The mesh's virtual address, which always reaches a running node. */
export function AddressPanel() {
  const client = useClient();
  const { lost } = useSession();
  const mayChange = useMay()("update", "mesh");
  const loaded = useLoaded((peer, call) => peer.call(getMeshAddress, {}, call));
  const submission = useSubmission(loaded.reload);
  // Each node reports its state within seconds.
  const isSettling = loaded.value?.nodes.some(({ state }) => state === "unknown") === true;
  useTimeout(loaded.reload, isSettling ? RETRY_MS : null, [loaded.value]);
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const remove = () => submission.run(() => client.call(removeMeshAddress, {}));
  const address = loaded.value?.address ?? null;
  return (
    <section class="panel" aria-label="Virtual address">
      <div class="panel-title">
        <h2>Virtual address</h2>
        <HelpLink manual="guides/names#a-virtual-address" />
        {mayChange && (
          <Button
            text={address === null ? "Set address" : "Change"}
            disabled={lost.value}
            onClick={() => setOpen(true)}
          />
        )}
        {mayChange && address !== null && (
          <Button text="Remove" disabled={lost.value || submission.busy} onClick={() => void remove()} />
        )}
      </div>
      <SubmissionError of={submission} />
      <LoadedContent loaded={loaded}>{(value) => <Nodes value={value} />}</LoadedContent>
      {isOpen && (
        <WithLatest load={(peer, call) => peer.callWithRevision(getMeshAddress, {}, call)} onClose={close}>
          {(latest, revision) => (
            <AddressDialog
              present={latest.address ?? ""}
              revision={revision}
              onSet={loaded.replace}
              onClose={close}
            />
          )}
        </WithLatest>
      )}
    </section>
  );
}

const states = {
  "has-it": "active",
  ready: "standby",
  off: "not participating",
  unknown: "unknown",
};

function nodeText(name: string, { problem, simulated, state }: MeshAddress["nodes"][number]): string {
  return `${name}${simulated ? " (simulated)" : ""}: ${states[state]}${problem === null ? "" : `. ${problem}`}`;
}

function Nodes({ value: { address, nodes } }: { readonly value: MeshAddress }) {
  const nameOf = useNameOf();
  if (address === null)
    return <p class="muted">Not set. A virtual address always reaches a node that is running.</p>;
  return (
    <>
      <p>
        <code>{address}</code>
      </p>
      <List look="bullets" items={nodes.map((node) => nodeText(nameOf(node.id), node))} />
    </>
  );
}

interface DialogProperties {
  readonly present: string;
  readonly revision: string | null;
  readonly onSet: (value: MeshAddress) => void;
  readonly onClose: () => void;
}

function AddressDialog({ present, revision, onSet, onClose }: DialogProperties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const [{ address }, field] = useDraft({ address: present });
  return (
    <FormDialog
      title="Virtual address"
      manual="guides/names#a-virtual-address"
      action="Save"
      busyText="Checking that it is free…"
      disabled={address.trim() === ""}
      onSubmit={() =>
        revised((options) =>
          client.call(setMeshAddress, { address: address.trim() }, { ...CHECKED, ...options }),
        )
      }
      onDone={onSet}
      onClose={onClose}
    >
      <p>
        One node holds the address, and another takes over if it fails. Each node needs keepalived:{" "}
        <code>sudo apt install keepalived</code>
      </p>
      <Field
        label="Address"
        hint="An unused address on your network, outside the router’s DHCP range, such as 192.168.1.50"
        {...field("address")}
        autoFocus
        code
      />
    </FormDialog>
  );
}
