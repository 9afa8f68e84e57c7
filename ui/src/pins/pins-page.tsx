import "./pins.css";
import { type Tab, TabbedPage } from "../components/pages.tsx";
import { useMay } from "../context.ts";
import { HeaderSection } from "./header-section.tsx";
import { PolicySection } from "./limits/policy-section.tsx";
import { QuotasSection } from "./limits/quotas-section.tsx";
import { type PinsSection, pinsPath, pinsSections } from "./paths.ts";
import { ReservationsSection } from "./reservations-section.tsx";

const tabs: Readonly<Record<PinsSection, Tab>> = {
  pins: { title: "Header", content: HeaderSection },
  reservations: { title: "Reservations", content: ReservationsSection },
  limits: { title: "Limits", content: LimitsSection },
};

/** The pins of all nodes, their reservations and their limits. */
export function PinsPage({ section }: { readonly section: PinsSection }) {
  const may = useMay();
  const maySeeLimits = may("list", "gpio-quotas") || may("get", "gpio-policy");
  const shown = pinsSections.filter((name) => name !== "limits" || maySeeLimits);
  return <TabbedPage title="Pins" section={section} shown={shown} tabs={tabs} pathOf={pinsPath} />;
}

/** Quotas and the safety policy. */
function LimitsSection() {
  const may = useMay();
  return (
    <>
      {may("list", "gpio-quotas") && <QuotasSection />}
      {may("get", "gpio-policy") && <PolicySection />}
    </>
  );
}
