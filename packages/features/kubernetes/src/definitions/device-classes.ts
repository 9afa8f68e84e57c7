import { DRIVER } from "../driver/names.ts";

const deviceClass = (name: string, isMeant: string) => ({
  apiVersion: "resource.k8s.io/v1",
  kind: "DeviceClass",
  metadata: { name },
  spec: {
    selectors: [
      {
        cel: {
          expression: `device.driver == '${DRIVER}' && device.attributes['${DRIVER}'].kind ${isMeant}`,
        },
      },
    ],
  },
});

/** The classes through which pods claim a header pin or a bus. */
export const deviceClasses = [
  deviceClass("pin.pi-controller.io", "== 'pin'"),
  deviceClass("bus.pi-controller.io", "!= 'pin'"),
] as const;
