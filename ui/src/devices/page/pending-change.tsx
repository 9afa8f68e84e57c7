import {
  cancelDeviceChange,
  type Device,
  describePending,
  listDevices,
} from "@pi-controller/devices/contract";
import { Button } from "../../components/button.tsx";
import { Ago } from "../../components/time.tsx";
import { useClient, useMay } from "../../context.ts";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { useChanges, useLoaded } from "../../session/session-context.ts";

interface Properties {
  readonly device: Pick<Device, "name" | "node" | "nodeName" | "pending">;
  /** Whether the text begins with the device's name. */
  readonly isNamed?: boolean;
  readonly onCancelled?: () => void;
}

/** Says that a device's node has not applied its latest change, and offers to cancel it. */
export function PendingChange({
  device: { name, node, nodeName, pending },
  isNamed = false,
  onCancelled,
}: Properties) {
  const client = useClient();
  const may = useMay();
  const submission = useSubmission(() => onCancelled?.());
  if (pending === undefined) return null;
  const cancel = () => void submission.run(() => client.call(cancelDeviceChange, { name, node }));
  return (
    <>
      <p class="warning">
        {isNamed && <strong>{name}: </strong>}
        {describePending(pending, nodeName)} It was made <Ago timestamp={pending.since} />.{" "}
        {pending.change !== "move" && may("update", "devices", name) && (
          <Button text="Cancel change" of={name} onClick={cancel} />
        )}
      </p>
      <SubmissionError of={submission} />
    </>
  );
}

/** The changes of devices that have no page: deletions, and new devices that their node has refused. */
export function UnlistedChanges() {
  const changes = useChanges(({ type }) => type === "devices.device.deleted", 12);
  const loaded = useLoaded(
    async (client, call) => (await client.call(listDevices, {}, call)).unlisted ?? [],
    [changes],
  );
  return (
    <>
      {loaded.value?.map((device) => (
        <PendingChange
          key={`${device.node}/${device.name}`}
          device={device}
          isNamed
          onCancelled={loaded.reload}
        />
      ))}
    </>
  );
}
