// This file loads the contracts of all features, so nothing may import it statically.
import { contracts } from "@pi-controller/catalog/contracts";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import { useFeaturePages } from "../features/parts.tsx";
import { matchRoute } from "../route/route.ts";
import { DeclaredKind } from "./declared-kind.tsx";

const kinds = Object.values<object>(contracts)
  .flatMap((contract) => Object.values(contract) as Partial<ResourceKind>[])
  .filter((each): each is ResourceKind => each.procedures !== undefined && each.nameOf !== undefined);

/** The declared kinds whose `page` the UI does not have. */
export function OtherKinds() {
  const pages = useFeaturePages();
  const others = kinds.filter(({ page }) => matchRoute(pages, page.replace(/[?#].*/, "")) === null);
  return (
    <>
      {others.map((kind) => (
        <DeclaredKind key={kind.kind} kind={kind} />
      ))}
    </>
  );
}
