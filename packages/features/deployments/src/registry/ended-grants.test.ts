import { expect, it } from "vitest";
import { admin, startNode } from "./registry.fixture.ts";

const SHOP = `name: shop
classes:
  - key: Cart
    function_bindings: [{ name: add, function_key: add }]
functions:
  - key: add
    provision_config: { container_image: "add:1" }
deployments:
  - { key: Cart.main, package_name: shop, class_key: Cart }
  - { key: spare, package_name: shop, class_key: Cart }
`;

async function endedByDeleting(...ids: readonly string[]): Promise<string[]> {
  const { apply, deployments, endedGrants } = await startNode();
  await apply(SHOP);
  for (const id of ids) await deployments.delete({ id, deleteObjects: false }, admin);
  return endedGrants;
}

it("ends the grants for a deleted deployment's name and key", async () => {
  expect(await endedByDeleting("cart-main")).toEqual(["cart-main", "Cart.main"]);
});

it("ends the grants for a class with its last deployment", async () => {
  expect(await endedByDeleting("cart-main", "spare")).toContain("shop.Cart");
});
