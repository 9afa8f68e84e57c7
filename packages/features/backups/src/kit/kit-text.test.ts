import { expect, it } from "vitest";
import { newAgeKey, readAgeKey } from "../format/age.ts";
import { kitText } from "./kit-text.ts";

it("prints groups that are accepted as the key", async () => {
  const { identity } = await newAgeKey();
  const text = kitText({
    mesh: { id: "1234", name: "home" },
    key: identity,
    createdAt: "",
    createdBy: "ada",
  });
  expect(await readAgeKey(text.replace(identity, ""))).toMatchObject({ identity });
});
