import { partTasks } from "@pi-controller/feature/recovery";
import { restoreRequest, savedBy, TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { expect, it } from "vitest";
import { manifest } from "../manifest.ts";
import { deviceNames, deviceNamesFeature } from "./feature.ts";

async function meshWith(deviceIds: readonly string[] = []) {
  const ports = { deviceIds: () => deviceIds, refusalOfName: () => undefined };
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ names: deviceNamesFeature(context, ports) }),
  });
  await mesh.add("a", "b");
  const feature = mesh.peer("a").features.names;
  const rename = (id: string, name: string) => mesh.run(feature.names.rename(id, name, mesh.caller()));
  return { mesh, feature, rename };
}

describeKind(deviceNames, async () => {
  const { mesh } = await meshWith();
  const called = (name: string) => ({ device: "lamp", name });
  return { mesh, specs: [called("desk"), called("porch"), called("hall")] };
});

it("restores two renames to one name in steps of their own", async () => {
  const [lost, { feature, mesh }] = [await meshWith(), await meshWith()];
  for (const id of ["heater", "relay"]) await lost.rename(id, "stove");
  const [lostPart, part] = [lost.feature.backupParts?.[0], feature.backupParts?.[0]];
  if (lostPart === undefined || part === undefined) throw new Error("There is no backup part");
  const request = restoreRequest({ calls: mesh.peer("a").dispatcher, context: mesh.caller() });
  const tasks = await partTasks(part, await savedBy(lostPart), request);
  expect(tasks.map(({ key }) => key)).toEqual(["heater", "relay"]);
  for (const task of tasks) await mesh.run(task.run());
  expect(feature.names.idOf("stove")).toBe("relay");
});

it("lets a review delete a rename only while no other device has the old name", async () => {
  const ids = ["heater"];
  const { feature, mesh, rename } = await meshWith(ids);
  await rename("heater", "old-heater");
  const [record] = (await feature.signedRecords?.[0]?.list()) ?? [];
  const remove = () => mesh.run(Promise.resolve(record?.remove?.(mesh.caller())));
  ids.push(feature.names.idOf("heater"));
  await expect(remove()).rejects.toThrow("the device heater would lose its name");
  ids.pop();
  await remove();
  expect(feature.names.nameOf("heater")).toBe("heater");
});
