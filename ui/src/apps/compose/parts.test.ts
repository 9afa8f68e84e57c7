import { expect, it } from "vitest";
import { AppLink } from "./parts.tsx";

it("links to an app without opener or referrer", () => {
  expect(AppLink({ url: "https://wiki.local" })).toMatchObject({
    type: "a",
    props: { href: "https://wiki.local", rel: "noopener noreferrer" },
  });
});

it.each(["javascript:alert(1)", "data:text/html,x", "/api/v2/nodes"])(
  "shows the address %s as text",
  (url) => {
    expect(AppLink({ url })).toMatchObject({ type: "span", props: { children: url } });
  },
);
