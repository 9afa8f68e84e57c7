import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { getDevice, updateDevice } from "../contract/index.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";

const LIMIT = { kind: "number", min: 0, max: 10 } as const;

describeResourceContract("The labels of a device whose node is off", async () => {
  const name = "limit";
  const home = await DeviceMesh.start({}, { nodes: 3 });
  await home.mesh.add("d");
  await home.add(name, LIMIT, "d");
  home.mesh.crash("d");
  await home.run(20_000);
  return {
    mesh: home.mesh,
    conflicts: async (at) => (await home.feature(at).conflicts?.()) ?? [],
    async read(at) {
      const { room } = (await home.mesh.call(getDevice, { name }, { at })).settings;
      return room === undefined ? undefined : (Number(room) as Variant);
    },
    save: (at, variant) =>
      home.mesh.call(
        updateDevice,
        { name, ...LIMIT, ...(variant && { room: `${variant}` }), replace: true, allowPending: true },
        { at },
      ),
  };
});
