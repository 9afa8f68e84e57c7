import type { CustomCommand, FeatureCli } from "@pi-controller/cli-kit";
import { callFlags, classFlags, listObjectsFlags, readObjectFlags } from "./call-flags.ts";

const CLASS = "CLASS is the name of an app, or PACKAGE.CLASS.";

const complete: NonNullable<CustomCommand["complete"]> = async (values, words) =>
  words.length === 0 ? values.names("deployment") : [];

/** `pictl apps call` and `pictl apps objects`. */
export const callCommands = {
  "apps call": {
    summary: "Call a function, and print its response",
    description: `${CLASS} Data that is valid JSON is sent as application/json.\nExits with 1 unless the function's status is 2xx.`,
    usage: "CLASS FUNCTION [PATH]",
    flags: callFlags,
    example: "record echo --data hello",
    complete,
    run: async (args, environment) => (await import("./calls.ts")).callFunction(args, environment),
  },
  "apps objects list": {
    summary: "List the ids of a class's objects",
    description: CLASS,
    usage: "CLASS [PREFIX]",
    flags: listObjectsFlags,
    example: "record order-",
    complete,
    run: async (args, environment) => (await import("./calls.ts")).listObjects(args, environment),
  },
  "apps objects get": {
    summary: "Show an object, or print one of its entries",
    description: CLASS,
    usage: "CLASS ID [KEY]",
    flags: readObjectFlags,
    example: "record order-7",
    complete,
    run: async (args, environment) => (await import("./calls.ts")).getObject(args, environment),
  },
  "apps objects set": {
    summary: "Create an object, or replace all of its entries",
    description: `${CLASS} KEY=@FILE reads a value from a file, and KEY=@- from standard input.`,
    usage: "CLASS ID KEY=VALUE...",
    flags: classFlags,
    example: "record order-7 item=tea count=2",
    complete,
    run: async (args, environment) => (await import("./calls.ts")).putObject(args, environment),
  },
  "apps objects delete": {
    summary: "Delete an object",
    description: CLASS,
    usage: "CLASS ID",
    flags: classFlags,
    example: "record order-7",
    complete,
    run: async (args, environment) => (await import("./calls.ts")).deleteObject(args, environment),
  },
} satisfies FeatureCli["customCommands"];
