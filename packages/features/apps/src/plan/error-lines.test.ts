import { expect, it } from "vitest";
import { appFile } from "../files/index.ts";
import { findMistakes, withLine } from "./error-lines.ts";

const files = (...lines: string[]) => [appFile("compose.yaml", `services:\n  web:\n${lines.join("\n")}\n`)];
const PROTS = "line 4: Compose has no setting prots in services.web. Did you mean “ports”?";

it.each([
  ["services.web Additional property prots is not allowed", PROTS],
  ["services.web additional properties 'prots' not allowed", PROTS],
  ["services.web.ports must be a array", "line 5: services.web.ports must be a list"],
  ["services.web.ports.1 must be a number", "line 7: services.web.ports.1 must be a number"],
  [" additional properties 'volumse' not allowed", "line 8: Compose has no setting volumse at the top level"],
])("adds the line to Compose's error %j", (error, expected) => {
  const given = files(
    "    image: a",
    "    prots: []",
    "    ports:",
    "      - 80",
    "      - [1]",
    "volumse: {}",
  );
  expect(withLine(`validating compose.yaml: ${error}`, given)).toContain(`compose.yaml, ${expected}`);
});

it("gives no line for an error whose key the file does not have", () => {
  const error = "validating compose.yaml: services.db.ports must be a array";
  expect(withLine(error, files("    image: a"))).toBeUndefined();
});

it.each([
  ["   ports:", "line 4 is not valid YAML"],
  ["\tports: []", "line 4 has a tab"],
  ["\u00A0\u00A0\u00A0\u00A0ports: []", "line 4 has a tab or a no-break space"],
  ["    user:\u00A0node\n    init: true", "line 4 has a tab or a no-break space"],
  ["    prots: []", PROTS],
  ["    ports: 80", "line 4: services.web.ports must be a list"],
  ["  restart: always", "line 4: services.restart must be indented lines"],
  ["db: {}", "line 4: Compose has no setting db at the top level"],
  ["    image: b", "line 4: services.web.image appears twice"],
])("names the line %j without Compose", (line, expected) => {
  expect(findMistakes(files("    image: a", line))).toMatchObject([
    { message: expect.stringContaining(`compose.yaml, ${expected}`) },
  ]);
});

it.each([
  ["tags and a second document", ["    ports: !reset []", "---", "services: {}"]],
  ["a quoted text that is not indented", ['    command: "a', '    b"', "    ports: [", "  80,", "]"]],
  ["extensions and merge keys", ["    x-a: &a { init: true }", "    <<: *a", "    init: false"]],
])("finds no mistake in %s", (_title, lines) => {
  expect(findMistakes(files(...lines))).toEqual([]);
});
