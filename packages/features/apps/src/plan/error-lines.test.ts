import { expect, it } from "vitest";
import { appFile } from "../files/index.ts";
import { syntaxErrors, withLine } from "./error-lines.ts";

const files = (...lines: string[]) => [appFile("compose.yaml", `services:\n  web:\n${lines.join("\n")}\n`)];

it.each([
  ["services.web Additional property prots is not allowed", 4],
  ["services.web additional properties 'prots' not allowed", 4],
  ["services.web.ports must be a array", 5],
  ["services.web.ports.1 must be a number", 7],
  [" additional properties 'volumse' not allowed", 8],
])("adds the line to Compose's error %j", (error, line) => {
  const given = files(
    "    image: a",
    "    prots: []",
    "    ports:",
    "      - 80",
    "      - [1]",
    "volumse: {}",
  );
  expect(withLine(`validating compose.yaml: ${error}`, given)).toBe(`compose.yaml, line ${line}: ${error}`);
});

it("leaves an error alone if the file does not have its key", () => {
  const error = "validating compose.yaml: services.db.ports must be a array";
  expect(withLine(error, files("    image: a"))).toBe(error);
});

it("names a line that is indented too little", () => {
  expect(syntaxErrors(files("    image: a", "   ports:", "    - 80"))).toMatchObject([
    { message: expect.stringContaining("compose.yaml, line 4 ") },
  ]);
});

it("takes neither Compose's tags nor a second document for a syntax error", () => {
  expect(syntaxErrors(files("    ports: !reset []", "---", "services: {}"))).toEqual([]);
});
