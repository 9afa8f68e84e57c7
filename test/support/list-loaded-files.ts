// For `node --import`: appends the URL of each module that the process loads to the file that LOADED_FILES names.
import { appendFileSync } from "node:fs";
import { registerHooks } from "node:module";

const list = process.env.LOADED_FILES;
if (list === undefined) throw new Error("LOADED_FILES must name a file");

registerHooks({
  load(url, context, nextLoad) {
    appendFileSync(list, `${url}\n`);
    return nextLoad(url, context);
  },
});
