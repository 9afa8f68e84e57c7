import { type AppNode, inspectAppNode, setUpAppNode } from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { Icon } from "../../../components/icon.tsx";
import { useClient, useMay } from "../../../context.ts";
import { FormDialog } from "../../../forms/form.tsx";
import { StartedOperation } from "../../../operations/operation-panel.tsx";
import { type Loaded, useChanges, useNameOf } from "../../../session/session-context.ts";
import { usePolled } from "../../../session/use-polled.ts";
import { WAITS_FOR_DOCKER } from "../parts.tsx";

/** Asks a node about its Docker. That runs programs there, so it is repeated only when an app has changed. */
export function useAppNode(node: string): Loaded<AppNode> {
  const changes = useChanges(({ type }) => type.startsWith("apps.app."), Number.POSITIVE_INFINITY);
  return usePolled(
    (client, call) => client.call(inspectAppNode, { node }, { ...WAITS_FOR_DOCKER, ...call }),
    changes,
    [node],
  );
}

interface Properties {
  readonly report: AppNode;
  /** Asks the node again. */
  readonly onChange: () => void;
}

/** Whether a node can run apps, and what to do if it cannot. */
export function Readiness({ report: { isAllowed, node, problem }, onChange }: Properties) {
  const client = useClient();
  const name = useNameOf()(node);
  const maySetUp = useMay()("create", "apps") && isAllowed;
  const [isAsking, setIsAsking] = useState(false);
  const [setup, setSetup] = useState<OperationView | null>(null);
  if (isAllowed && problem === null)
    return (
      <p>
        <Icon name="alive" tone="alive" /> Ready for apps.
      </p>
    );
  return (
    <div class="rows">
      <p class="app-text">
        <Icon name="info" tone="muted" />{" "}
        {isAllowed ? (
          problem
        ) : (
          <>
            Apps are not allowed yet. They get root on their node, so its owner decides: run{" "}
            <code>sudo pi-controller allow-apps</code> on {name}. That also installs Docker.
          </>
        )}
      </p>
      <div class="toolbar">
        {maySetUp && <Button text="Set up" of={name} onClick={() => setIsAsking(true)} />}
        <Button text="Check again" of={name} onClick={onChange} />
      </div>
      {setup !== null && <StartedOperation key={setup.id} started={setup} onEnd={onChange} />}
      {isAsking && (
        <FormDialog
          title={`Set up ${name} for apps?`}
          action="Set up"
          busyText="Starting…"
          onSubmit={() => client.call(setUpAppNode, { node }, WAITS_FOR_DOCKER)}
          onDone={setSetup}
          onClose={() => setIsAsking(false)}
        >
          <p>
            This installs whichever of Docker, Compose, Caddy and restic are missing. The node needs the
            internet for that, and it takes a few minutes.
          </p>
        </FormDialog>
      )}
    </div>
  );
}
