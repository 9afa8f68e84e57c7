import * as contract from "@pi-controller/upgrades/contract";
import type { Resource } from "../resources/resource.ts";
import { useControls } from "../resources/use-controls.tsx";

const catchingUp: Resource<object> = {
  noun: "version for catching up",
  contract,
  get: contract.listUpgrades,
  within: "catchUp",
  save: contract.enableCatchUp,
  remove: contract.disableCatchUp,
  words: { add: "Let nodes catch up…", remove: "Stop catching up" },
  mayEdit: () => false,
  useForm: () => ({
    action: "Turn on",
    input: {},
    fields: (
      <p>
        Older nodes install the version that most nodes run, a few minutes after they start, and while nobody
        is watching. A node on which it fails rolls back. Each later upgrade of all nodes raises that version.
      </p>
    ),
  }),
  useRemoval: () => ({
    busyText: "Stopping…",
    fields: <p>Older nodes then keep their version. Those that are already installing finish.</p>,
  }),
};

interface Properties {
  readonly list: contract.UpgradeList;
  readonly onChange: () => void;
}

/** Whether older nodes upgrade by themselves, with a button to change that. */
export function CatchUpSection({ list, onChange }: Properties) {
  const controls = useControls(catchingUp, { onChange });
  return (
    <>
      <h3>Catching up</h3>
      <p class={list.catchUp ? undefined : "muted"}>
        {contract.catchUpText(list) ?? "A node that is new, or was off during an upgrade, keeps its version."}
      </p>
      <div class="resource-buttons">{list.catchUp ? controls.of(list.catchUp) : controls.general}</div>
      {controls.rest}
    </>
  );
}
