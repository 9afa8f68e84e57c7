import { expect, it } from "vitest";
import { deviceSpecification, podDevicesIn } from "./pod-devices.ts";

it("mounts each I2C bus share at the bus's path, from its own host directory", () => {
  const { devices } = deviceSpecification(podDevicesIn("/peer"), ["i2c-1", "i2c-1-share2"]);
  const busAt = (hostPath: string) => ({
    env: ["I2C_1_SOCKET=/run/pins/i2c-1/socket"],
    mounts: [{ hostPath, containerPath: "/run/pins/i2c-1" }],
  });
  expect(devices).toMatchObject([
    { name: "i2c-1", containerEdits: busAt("/peer/kubernetes/i2c-1") },
    { name: "i2c-1-share2", containerEdits: busAt("/peer/kubernetes-shares/i2c-1-share2") },
  ]);
});
