import { expect, it } from "vitest";
import { deviceSpecification, podDevicesIn } from "./pod-devices.ts";

it("shows each share of an I2C bus to its containers as the bus, from a directory of its own", () => {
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
