import type { ResolvedSensor } from "../chips/describe.ts";
import { sensorFailure } from "../driver.ts";

const ANSWER = /^((?:[0-9a-f]{2} ){9}): crc=\w\w (YES|NO) .*t=(-?\d+)$/;
const POWER_ON_MILLIDEGREES = 85_000;
/** Byte 6 of the scratchpad after a real measurement of 85 °C. At power-on it is 0x0c. */
const MEASURED_85 = "10";
/** 0x07ff, which a chip reports if it had too little power to finish a measurement. */
const FAILED_MILLIDEGREES = 127_937;

/**
 * Parses a DS18B20's attribute `w1_slave`. It is the only one with the raw bytes: the attribute `temperature` passes
 * the power-on value and a shorted wire as readings.
 *
 * @returns thousandths of a degree Celsius
 * @throws MeshError UNAVAILABLE
 */
export function parseW1Slave(sensor: ResolvedSensor, text: string): number {
  const [, scratchpad = "", verdict, value] = ANSWER.exec(text) ?? [];
  const bytes = scratchpad.trim().split(" ");
  // After a bad CRC, the attribute is empty. The silence of an unplugged sensor is a bad CRC too.
  if (verdict !== "YES") {
    throw sensorFailure(
      sensor,
      "is not responding, or sent a bad checksum. Check its wiring and the pull-up resistor",
    );
  }
  // The CRC of zeros is zero.
  if (bytes.every((byte) => byte === "00")) {
    throw sensorFailure(sensor, "sent only zeros. Check the pull-up resistor, and for a short to ground");
  }
  if (Number(value) === POWER_ON_MILLIDEGREES && bytes[6] !== MEASURED_85) {
    throw sensorFailure(sensor, "sent its power-on value of 85 °C. Check its power supply");
  }
  if (Number(value) === FAILED_MILLIDEGREES) {
    throw sensorFailure(sensor, "had too little power to measure. Connect its VDD pin to 3.3 V");
  }
  return Number(value);
}
