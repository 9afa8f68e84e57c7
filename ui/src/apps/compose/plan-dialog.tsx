import { type AppPlan, type AppRequest, deployApp, planApp } from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useClient } from "../../context.ts";
import { FormDialog } from "../../forms/form.tsx";
import { PlanView } from "./edit/plan-view.tsx";
import { WAITS_FOR_DOCKER } from "./parts.tsx";

interface Properties {
  readonly title: string;
  readonly request: AppRequest;
  readonly onStarted: (operation: OperationView) => void;
  readonly onClose: () => void;
  /** The fields of the request. They stay beside a refused plan. */
  readonly children: ComponentChildren;
}

/** Asks for a small change, shows its plan, and deploys it. */
export function PlanDialog({ title, request, onStarted, onClose, children }: Properties) {
  const client = useClient();
  const [planned, setPlanned] = useState<{ readonly request: AppRequest; readonly plan: AppPlan }>();
  const isAccepted = planned?.plan.isAccepted === true;
  const plan = async (wanted: AppRequest) =>
    setPlanned({ request: wanted, plan: await client.call(planApp, wanted, WAITS_FOR_DOCKER) });
  const submit = async () => {
    if (planned === undefined || !isAccepted) return plan(request);
    onStarted(await client.call(deployApp, planned.request, WAITS_FOR_DOCKER));
    onClose();
  };
  return (
    <FormDialog
      title={title}
      action={isAccepted ? "Deploy" : "Show plan"}
      busyText={isAccepted ? "Starting…" : "Planning…"}
      wide={planned !== undefined}
      onSubmit={submit}
      onClose={onClose}
    >
      {!isAccepted && children}
      {planned !== undefined && <PlanView plan={planned.plan} />}
    </FormDialog>
  );
}
