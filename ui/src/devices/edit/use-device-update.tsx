import { dependentsOf, editWarning } from "@pi-controller/device-model/dependents";
import { updateDevice } from "@pi-controller/devices/contract";
import { ruleProblemsAfterEdit, usedByText } from "@pi-controller/rules/after-edit";
import { listRules, type Rule } from "@pi-controller/rules/contract";
import { parseInput } from "@pi-controller/schema";
import { savePending } from "@pi-controller/schema/save-pending";
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { List } from "../../components/panel.tsx";
import { useClient, useMay } from "../../context.ts";
import { useRevisedSave } from "../../forms/revision.tsx";
import { useLoaded } from "../../session/session-context.ts";
import { useDeviceStore } from "../live/use-devices.ts";

interface DeviceUpdater {
  /** Names the rules and devices that use the device; null if none does. */
  readonly notice: VNode | null;
  /** Replaces the form if rules do not work after the update. */
  readonly outcome: VNode | null;
  /**
   * Updates the device, and closes the dialog unless there is an outcome to show.
   *
   * @param what names the input in errors
   * @throws MeshError
   */
  readonly update: (input: object, what: string) => Promise<void>;
  /** Makes these warnings the outcome. */
  readonly warn: (warnings: readonly string[]) => void;
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Saves a device from a dialog, even if its node is down, and reports the effect on its rules.
 *
 * @param device its name; undefined for a new one
 * @param revision the one that the form was opened with
 */
export function useDeviceUpdate(
  device: string | undefined,
  revision: string | null,
  onClose: () => void,
): DeviceUpdater {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const mayListRules = useMay()("list", "rules");
  const list = async (): Promise<readonly Rule[]> =>
    mayListRules && device !== undefined ? (await client.call(listRules, { device })).items : [];
  const names = (useLoaded(list).value ?? []).map((rule) => rule.displayName ?? rule.name);
  const devices = useDeviceStore().devices.value ?? [];
  const dependents = device === undefined ? [] : dependentsOf(device, devices);
  const warnings = [
    ...(names.length === 0 ? [] : [usedByText(names)]),
    ...(dependents.length === 0 ? [] : [editWarning(dependents.map(({ displayName }) => displayName))]),
  ];
  const [problems, setProblems] = useState<readonly string[]>([]);
  return {
    notice: warnings.length === 0 ? null : <p class="notice">{warnings.join(" ")}</p>,
    outcome:
      problems.length === 0 ? null : (
        <SavedWithProblems title="Saved, but check its rules" problems={problems} onClose={onClose} />
      ),
    warn: setProblems,
    async update(input, what) {
      const request = parseInput(updateDevice.input, input, what);
      const saved = await revised((options) =>
        savePending((field) => client.call(updateDevice, { ...request, ...field }, options)),
      );
      const ofRules =
        saved.pending === undefined ? await ruleProblemsAfterEdit({ listRules: list, sleep }, [saved]) : [];
      const found = [...(saved.warnings ?? []), ...ofRules];
      if (found.length === 0) onClose();
      else setProblems(found);
    },
  };
}

export function SavedWithProblems({
  title,
  problems,
  onClose,
}: {
  readonly title: string;
  readonly problems: readonly string[];
  readonly onClose: () => void;
}) {
  return (
    <Dialog title={title} onClose={onClose}>
      <div class="warning" role="status">
        <List look="bullets" items={problems} />
      </div>
      <div class="actions">
        <Button text="Done" look="primary" autoFocus onClick={onClose} />
      </div>
    </Dialog>
  );
}
