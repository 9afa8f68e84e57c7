import type { Definitions } from "./install-definitions.ts";

export const definitions: Definitions = {
  group: "hardware.pi-controller.io",
  objects: [
    {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: "gpiopins.hardware.pi-controller.io" },
    },
    { apiVersion: "resource.k8s.io/v1", kind: "DeviceClass", metadata: { name: "pin.pi-controller.io" } },
  ],
};
