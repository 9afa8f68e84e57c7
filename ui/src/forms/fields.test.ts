import { expect, it } from "vitest";
import { fieldsOf } from "./fields.tsx";

it("gives a control its value and API name, and changes only its own key", () => {
  let draft = { name: "pump", waitSeconds: "0", isLease: true };
  const field = () => fieldsOf(draft, (next) => void (draft = next));
  expect(field()("name")).toMatchObject({ name: "name", value: "pump" });
  expect(field()("waitSeconds", "waitMs")).toMatchObject({ name: "waitMs", value: "0" });
  field()("name").onInput("lamp");
  field()("waitSeconds", "waitMs").onChange("60");
  expect(draft).toEqual({ name: "lamp", waitSeconds: "60", isLease: true });
});
