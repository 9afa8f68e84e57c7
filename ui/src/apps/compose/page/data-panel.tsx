import { type AppView, acceptAppLoss, deployApp, listAppMounts } from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { Section } from "../../../components/panel.tsx";
import { useClient, useMay } from "../../../context.ts";
import { FormDialog } from "../../../forms/form.tsx";
import { useChanges, useNameOf } from "../../../session/session-context.ts";
import { usePolled } from "../../../session/use-polled.ts";
import { type ChooseMounts, MountsTable } from "../mounts-table.tsx";
import { WAITS_FOR_DOCKER } from "../parts.tsx";
import type { Instance } from "../texts.ts";

/** Measuring reads every folder on the app's disks. */
const POLL_EVERY_REFRESHES = 1_000;

interface Properties {
  readonly app: AppView;
  readonly instance: Instance;
  readonly onChange: () => void;
  readonly onStarted: (operation: OperationView) => void;
}

export function DataPanel({
  app: { instances, name, operation },
  instance: { node, problem },
  onChange,
  onStarted,
}: Properties) {
  const client = useClient();
  const may = useMay();
  const nameOf = useNameOf();
  const [isAccepting, setIsAccepting] = useState(false);
  const ended = useChanges(({ type }) => type === "operation.ended", POLL_EVERY_REFRESHES);
  const loaded = usePolled(
    (api, call) => api.call(listAppMounts, { name, node }, { ...call, ...WAITS_FOR_DOCKER }),
    `${ended} ${problem}`,
  );
  const missing = (loaded.value?.items ?? [])
    .filter((mount) => mount.problem !== null)
    .map(({ source }) => source);
  const choose: ChooseMounts = async (mounts) =>
    onStarted(await client.call(deployApp, { name, mounts }, WAITS_FOR_DOCKER));
  return (
    <Section
      title={instances.length > 1 ? `Data on ${nameOf(node)}` : "Data"}
      lead="The app’s volumes and folders, and when each is copied."
      actions={
        missing.length > 0 &&
        may("delete", "apps", name) && <Button text="Accept the loss" onClick={() => setIsAccepting(true)} />
      }
    >
      <LoadedContent loaded={loaded}>
        {({ items }) => (
          <div class="app-table app-text">
            <MountsTable
              mounts={items}
              onChoose={may("create", "apps") && operation === null ? choose : undefined}
            />
          </div>
        )}
      </LoadedContent>
      {isAccepting && (
        <FormDialog
          title={`Run ${name} without its missing data?`}
          action="Run without it"
          busyText="Starting…"
          danger
          onSubmit={() => client.call(acceptAppLoss, { name, node }, WAITS_FOR_DOCKER)}
          onDone={onChange}
          onClose={() => setIsAccepting(false)}
        >
          <p>
            The app goes on without the data in {missing.join(", ")}. If a disk is missing, it writes to the
            folder below the mount point instead.
          </p>
          <p>To get the data back, restore a backup instead.</p>
        </FormDialog>
      )}
    </Section>
  );
}
