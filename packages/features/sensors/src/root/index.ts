import { defineRootActions, type RootClient, rootAction } from "@pi-controller/hosts";
import { locationOf } from "../chips/describe.ts";
import { bindI2cSensor, type I2cSensor, i2cSensorSchema, unbindI2cSensor } from "./i2c-devices.ts";
import { configLine, loadOverlay, overlaySchema, removeOverlay } from "./overlays.ts";

/** A thermostat's sensor must not wait for an upgrade to finish. The peer puts these actions in order itself. */
const write = { effect: "write", concurrent: true } as const;

const onI2c = {
  ...write,
  input: i2cSensorSchema,
  inputName: "I2C sensor",
  summarize: (sensor: I2cSensor): string => `${sensor.chip} ${locationOf({ type: "i2c", ...sensor })}`,
};
const onOverlay = { ...write, input: overlaySchema, inputName: "sensor overlay", summarize: configLine };

/** Nothing that these actions do outlasts a reboot. */
export const sensorActions = defineRootActions({
  /**
   * Binds a chip's driver afresh, which also sets up a chip that has lost power. Leaves nothing behind if no chip answers.
   *
   * @throws MeshError FAILED_PRECONDITION if the bus does not exist, or another driver has the address
   */
  bindI2cSensor: rootAction({ ...onI2c, run: bindI2cSensor }),
  /** Frees the address, unless its device is from config.txt or is not a supported chip. */
  unbindI2cSensor: rootAction({ ...onI2c, run: unbindI2cSensor }),
  /** Loads an overlay unless it is loaded. @throws MeshError FAILED_PRECONDITION */
  loadSensorOverlay: rootAction({ ...onOverlay, run: loadOverlay }),
  /** Removes an overlay that was loaded at run time. @throws MeshError FAILED_PRECONDITION */
  removeSensorOverlay: rootAction({ ...onOverlay, run: removeOverlay }),
});

export type SensorRoot = RootClient<typeof sensorActions>;
