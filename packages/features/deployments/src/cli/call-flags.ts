import { contextFlag, outputFlag } from "@pi-controller/cli-kit";

export const classFlags = {
  partition: { value: "NUMBER", help: "The partition of the objects; 0 by default" },
  context: contextFlag,
} as const;

export const callFlags = {
  data: { value: "TEXT", short: "d", help: "The request's body; @FILE reads a file, and @- standard input" },
  object: { value: "ID", help: "Call the function on this object" },
  method: {
    value: "METHOD",
    short: "X",
    help: "For a web function; POST by default, or GET with a PATH and no data",
  },
  header: { value: "NAME:VALUE", short: "H", multiple: true, help: "A request header, such as Content-Type" },
  ...classFlags,
} as const;

export const readObjectFlags = { output: outputFlag, ...classFlags } as const;

export const listObjectsFlags = {
  limit: { value: "NUMBER", help: "Show at most this many" },
  ...readObjectFlags,
} as const;
