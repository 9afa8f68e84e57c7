import { expect, it } from "vitest";
import { REPORT_FILE, readDoctorFlags } from "./doctor-report.ts";

it.each(["--jumper GPIO23,24", "--jumper=GPIO23,24", "--jumper GPIO23 24", "--jumper GPIO23, 24"])(
  "parses %s",
  (flag) => {
    expect(readDoctorFlags(`${flag} pi-a`.split(" "))).toEqual({
      jumper: { from: "GPIO23", to: "24" },
      reportFile: undefined,
      rest: ["pi-a"],
    });
  },
);

it.each(["--jumper", "--jumper 23", "--jumper 23 --report", "--jumper 23,24,25", "--jumper red,blue"])(
  "refuses %s",
  (flag) => expect(() => readDoctorFlags(flag.split(" "))).toThrow("--jumper must be two pins"),
);

it("takes a file name after --report, if there is one", () => {
  expect(readDoctorFlags(["--report", "pi.txt"]).reportFile).toBe("pi.txt");
  expect(readDoctorFlags(["--report", "--port", "80"])).toMatchObject({
    reportFile: REPORT_FILE,
    rest: ["--port", "80"],
  });
});
