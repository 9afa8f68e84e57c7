import { defineResource } from "@pi-controller/procedures/resource";
import { dnsLabelSchema, fieldError, writableByOperators } from "@pi-controller/schema";
import * as z from "zod";
import { plainKind } from "./plain-kind.ts";

const spec = z.strictObject({
  name: dnsLabelSchema.describe("The note's name, such as boiler"),
  text: z.string().max(1_000).describe("What the note says"),
  pinned: z.boolean().default(false).describe("Keep its text from being changed"),
});

export const notes = plainKind(defineResource({ kind: "notes", noun: "note", limit: 50, spec }), {
  roles: writableByOperators,
  check(note, before) {
    if (before?.pinned && note.pinned && note.text !== before.text)
      throw fieldError("Invalid note: text", "text", "cannot change while the note is pinned");
  },
  samples: [
    { name: "boiler", text: "Serviced in May", pinned: false },
    { name: "boiler", text: "Serviced in June", pinned: false },
    { name: "boiler", text: "Replaced", pinned: false },
  ],
});
