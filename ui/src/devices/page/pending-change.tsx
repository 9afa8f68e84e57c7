import {
  cancelDeviceChange,
  type Device,
  describePending,
  listDevices,
} from "@pi-controller/devices/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { Ago } from "../../components/time.tsx";
import { useClient, useMay } from "../../context.ts";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { useChanges, useLoaded } from "../../session/session-context.ts";
import { SavedWithProblems } from "../edit/use-device-update.tsx";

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
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const submission = useSubmission(() => {});
  const finish = (): void => {
    setWarnings([]);
    onCancelled?.();
  };
  if (warnings.length > 0)
    return <SavedWithProblems title="Cancelled, with warnings" problems={warnings} onClose={finish} />;
  if (pending === undefined) return null;
  const cancel = () =>
    void submission.run(async () => {
      const cancelled = await client.call(cancelDeviceChange, { name, node });
      if (cancelled.warnings.length === 0) finish();
      else setWarnings(cancelled.warnings);
    });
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
