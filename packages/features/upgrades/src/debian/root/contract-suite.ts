import { type ContractSuite, refusal, WITHIN_MS } from "@pi-controller/hosts/testing";
import { expect, it } from "vitest";
import { upgradeActions } from "../../root/index.ts";
import type { TaskRequest } from "./update-task.ts";

export const debianContractSuite: ContractSuite = (machine) => {
  const host = machine.rootClient(upgradeActions);
  const finish = async (task: TaskRequest) => {
    await host.beginUpdateTask(task);
    await expect
      .poll(() => host.updateTask(), { timeout: WITHIN_MS })
      .toMatchObject({ ...task, state: "ended" });
    return host.updateTask();
  };

  it("has no pending updates of Debian after installing them", async () => {
    // A real machine's own sources are out of reach.
    await machine.put("/etc/apt/sources.list", "");
    const id = crypto.randomUUID();
    expect(await finish({ id: `${id}-download`, kind: "download" })).toMatchObject({
      changes: 0,
      problem: null,
    });
    const { pending } = await host.packageReport();
    expect(await finish({ id, kind: "install" })).toMatchObject({ changes: pending.length, problem: null });
    expect(await host.installedThisBoot()).toBe(id);
    expect(await host.packageReport()).toMatchObject({ pending: [], unfinished: [] });
  });

  it("refuses an update task whose id could be read as shell syntax", async () => {
    const error = await refusal(host.beginUpdateTask({ id: "1 install", kind: "check" }));
    expect(error.code).toBe("INVALID_ARGUMENT");
  });
};
