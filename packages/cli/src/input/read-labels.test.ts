import { expect, it } from "vitest";
import * as z from "zod";
import { type Field, fieldsOfObject } from "./fields.ts";
import { type Names, readPairs } from "./read-value.ts";

const [field] = fieldsOfObject(z.object({ labels: z.record(z.string(), z.string()) }));
const read = (text: string) => readPairs([text], field as Field, {} as Names);

it.each(["room = lab, row = 2", " room=lab ,row=2 ", "room=lab,row=2,"])(
  "reads the labels %j",
  async (text) => {
    expect(await read(text)).toEqual({ room: "lab", row: "2" });
  },
);

it.each(["Hall, stairs", "a=b"])("keeps %j as one label's value", async (value) => {
  expect(await read(`room=${value}`)).toEqual({ room: value });
});

it.each(["room=lab row=2", "room=lab;row=2"])("asks for a comma in the labels %j", async (text) => {
  await expect(read(text)).rejects.toThrow("commas");
});
