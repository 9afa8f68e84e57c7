import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { buf, generatedDirectory, generateGrpc, protoPackages } from "./grpc.ts";

function filesIn(directory: string): Readonly<Record<string, string>> {
  const paths = globSync("**/*.ts", { cwd: directory });
  return Object.fromEntries(paths.map((path) => [path, readFileSync(join(directory, path), "utf8")]));
}

it("the .proto files pass buf's lint", () => {
  expect(() => buf("lint")).not.toThrow();
});

it.each(protoPackages)("the generated code of %s is up to date (npm run grpc)", (name) => {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-grpc-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  generateGrpc(name, directory);
  expect(filesIn(generatedDirectory(name))).toEqual(filesIn(directory));
});
