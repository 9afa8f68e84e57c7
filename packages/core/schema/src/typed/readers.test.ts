import { describe, expect, it } from "vitest";
import { withNameSuggestion } from "../node-name.ts";
import { parseDuration } from "./durations.ts";
import { wrongFileKind } from "./file-kinds.ts";
import { readFraction, readNumber, readSize, separatorAdvice } from "./numbers.ts";
import { readExpanderPin, readGpio, standardResource } from "./pins.ts";
import { readMonths, readTimeOfDay, readWeekdays, standardTimeZone, withStandardMidnight } from "./times.ts";
import { standardUnit } from "./units.ts";
import { readChoice } from "./words.ts";

function describeReader(
  name: string,
  read: (text: string) => unknown,
  accepted: Readonly<Record<string, unknown>>,
  refused: readonly string[],
): void {
  describe(name, () => {
    it.each(Object.entries(accepted))("reads %j as %j", (text, expected) => {
      expect(read(text)).toEqual(expected);
    });
    for (const text of refused) it(`refuses "${text}"`, () => expect(read(text)).toBeUndefined());
  });
}

describeReader(
  "readNumber",
  readNumber,
  { "21,5": 21.5, " −18 ": -18, "0,001": 0.001, "+2": 2, ".5": 0.5, "0X76": 118, "1e3": 1_000 },
  ["", "1,000", "1.000,5", "1,2,3", "1e999", "Infinity", "0b1", "5%"],
);
describeReader("readFraction", readFraction, { "99,9 %": 0.999, "50%": 0.5, "0.7": 0.7 }, [
  "%",
  "5 Hz",
  "1,000%",
]);
describeReader("readSize", readSize, { "64M": 2 ** 26, "64 mb": 2 ** 26, "1,5GiB": 1.5 * 2 ** 30 }, [
  "64",
  "-1M",
  "1,000M",
  "M",
]);
describeReader(
  "parseDuration",
  parseDuration,
  { "1h30m": 5_400_000, " 1,5 H ": 5_400_000, "10 Min": 600_000, "2 Days": 172_800_000 },
  ["", "30", "1M", "1:30", "1,500s", "1 month"],
);
describeReader(
  "readTimeOfDay",
  readTimeOfDay,
  {
    "7:30": "07:30",
    "07:30:00": "07:30",
    "7.30": "07:30",
    "7:30 PM": "19:30",
    "7 p.m.": "19:00",
    "12:05am": "00:05",
    "12 pm": "12:00",
    Noon: "12:00",
    "12 midnight": "00:00",
    "24:00": "24:00",
    "23:59:59.999": "24:00",
    "21:59:59": "22:00",
    "23:59": "23:59",
  },
  ["7", "1020", "7.3", "2h", "24:01", "24:00:01", "7:60", "7:3", "07:30:15", "13:00 pm", "0:30 am"],
);
describeReader(
  "readWeekdays",
  (text) => readWeekdays(text)?.join(" "),
  {
    Mon: "mon",
    "sat, sun": "sat sun",
    "Mon-Fri": "mon tue wed thu fri",
    weekdays: "mon tue wed thu fri",
    "Fri to Mon": "fri sat sun mon",
    "Mo – Tu": "mon tue",
    "Tuesdays and Thurs": "tue thu",
    "weekend, sun": "sat sun",
  },
  ["", "t", "mon-", "mon-wed-fri", "1-5", "month"],
);
describeReader(
  "readMonths",
  (text) => readMonths(text)?.join(" "),
  {
    "Nov.-Jan.": "nov dec jan",
    "April through June": "apr may jun",
    "Sept., Oct.": "sep oct",
    "4-5": "apr may",
  },
  ["", "13", "ma", "1.4.", "apr..sep"],
);
describeReader(
  "readGpio",
  readGpio,
  { "17": 17, GPIO17: 17, "gpio 17": 17, BCM17: 17, GPIO04: 4, "04": 4, GPIO0: 0 },
  ["", "GPIO", "pin 17", "GPIO100", "17.0"],
);
describeReader(
  "readChoice",
  (text) => readChoice(text, ["on", "off", "run-once"]),
  { On: "on", " yes ": "on", FALSE: "off", Run_Once: "run-once" },
  ["", "open"],
);
describeReader(
  "standardResource",
  standardResource,
  { "bcm 4": "GPIO4", "I2C1:0X4A": "i2c-1:0x4a", "spi-0-1": "spi-0.1", "header:12": "header:12" },
  [],
);
describeReader(
  "standardTimeZone",
  standardTimeZone,
  { "europe/berlin": "Europe/Berlin", utc: "UTC", "asia/kolkata": "Asia/Kolkata", "mars/base": "mars/base" },
  [],
);
describeReader(
  "standardUnit",
  standardUnit,
  {
    m3: "m³",
    "m3/h": "m³/h",
    l: "L",
    "l/min": "L/min",
    kwh: "kWh",
    KWH: "kWh",
    C: "°C",
    "deg F": "°F",
    mWh: "mWh",
    MW: "MW",
    eggs: "eggs",
  },
  [],
);

it("readSize can count in thousands, except for binary units", () => {
  expect(["64M", "64Mi"].map((text) => readSize(text, 1000))).toEqual([64e6, 2 ** 26]);
});

it("separatorAdvice offers both meanings of an ambiguous number", () => {
  expect(["1,500", "1,5"].map(separatorAdvice)).toEqual(["Write 1500 or 1.5.", undefined]);
});

it("withNameSuggestion suggests a name only where the characters were refused", () => {
  expect(withNameSuggestion("must be lower-case letters", "My phone")).toBe(
    "must be lower-case letters. Try my-phone.",
  );
  expect(withNameSuggestion("is too short", "My secret")).toBe("is too short");
});

describe("wrongFileKind", () => {
  it.each([
    ["version services", "job", "a Compose file"],
    ["name services volumes", "app", "pictl apps up"],
    ["name image port", "compose", "pictl apps apply"],
    ["devices rules", "compose", "pictl apply -f"],
    ["apps", "compose", "pictl apply -f"],
    ["include", "home", "pictl apps up"],
    ["apiVersion kind metadata", "app", "a Kubernetes manifest"],
    ["devices rules", "app", "pictl apply -f"],
    ["name image port", "job", "pictl apps apply"],
    ["name image schedule", "app", "pictl run -f"],
    ["name server manifests", "home", "pictl clusters templates apply"],
    ["name all", "app", "a cluster template"],
    ["command all", "home", "pictl run -f"],
  ] as const)("recognises the keys %s in place of a %s file", (keys, expected, advice) => {
    expect(wrongFileKind(keys.split(" "), expected)).toContain(advice);
  });

  it.each([
    ["name image", "job"],
    ["name image", "app"],
    ["command devices", "job"],
    ["devices services", "home"],
  ] as const)("accepts the keys %s in a %s file", (keys, expected) => {
    expect(wrongFileKind(keys.split(" "), expected)).toBeUndefined();
  });
});

describeReader("readExpanderPin", readExpanderPin, { A3: 3, " gpb0 ": 8, PB7: 15, P5: 5, P05: 5, GP7: 7 }, [
  "",
  "A8",
  "C1",
  "P10",
  "GPIO3",
]);

it.each([
  [
    { at: "24:00", days: ["fri", "sun"] },
    { at: "00:00", days: ["sat", "mon"] },
  ],
  [
    { at: "24:00", startDate: "2028-02-28" },
    { at: "00:00", startDate: "2028-02-29" },
  ],
  [
    { at: "24:00", startDate: "2028-02-30" },
    { at: "00:00", startDate: "2028-02-30" },
  ],
  [
    { at: "24:00", days: ["fri"], everySeconds: 60 },
    { at: "00:00", days: ["fri"], everySeconds: 60 },
  ],
  [
    { after: "18:00", before: "24:00", days: ["fri"] },
    { after: "18:00", before: "00:00", days: ["fri"] },
  ],
  [{ after: "00:00", before: "24:00" }, { after: "00:00" }],
])("the times %j are stored as %j", (typed, stored) => {
  expect(withStandardMidnight(typed)).toStrictEqual(stored);
});
