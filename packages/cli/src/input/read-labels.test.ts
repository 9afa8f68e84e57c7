import { expect, it } from "vitest";
import * as z from "zod";
import { type Field, fieldsOfObject } from "./fields.ts";
import { type Names, readPairs } from "./read-value.ts";

const [field] = fieldsOfObject(z.object({ labels: z.record(z.string(), z.string()) }));
const read = (text: string) => readPairs([text], field as Field, {} as Names);

it("reads several labels from one text", async () => {
  expect(await read("room=lab, row=2")).toEqual({ room: "lab", row: "2" });
});

it.each(["Hall, stairs", "a=b", "lab row=2", "lab;row=2", "lab, row = 2", "lab,"])(
  "keeps %j as one label's value",
  async (value) => {
    expect(await read(`room=${value}`)).toEqual({ room: value });
  },
);
