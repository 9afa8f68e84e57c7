// For `node --import`: appends the path of each script that the bundle's loader compiles to the file that LOADED_FILES names.
import { appendFileSync } from "node:fs";
import vm, { type ScriptOptions } from "node:vm";

const list = process.env.LOADED_FILES ?? "";
if (list === "") throw new Error("LOADED_FILES must name a file");

class ListedScript extends vm.Script {
  constructor(code: string, options?: ScriptOptions) {
    super(code, options);
    appendFileSync(list, `${options?.filename}\n`);
  }
}

Object.assign(vm, { Script: ListedScript });
