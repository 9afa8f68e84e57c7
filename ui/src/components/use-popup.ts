import { useEffect, useRef, useState } from "preact/hooks";
import { path } from "../route/location.ts";

/**
 * The state of a menu that a button opens. It closes on Escape, on a click outside of it, when the focus leaves it, and
 * when another page is opened. Spread `container` on the element around both, and `button` on the button.
 */
export function usePopup<Container extends HTMLElement>() {
  const container = useRef<Container>(null);
  const button = useRef<HTMLButtonElement>(null);
  const [open, setOpen] = useState(false);
  // As a cleanup, because the first effect can run after a tap that has opened the menu.
  useEffect(() => () => setOpen(false), [path.value]);
  useEffect(() => {
    if (!open) return;
    const closeIfOutside = ({ target }: Event) => {
      if (target instanceof Node && !container.current?.contains(target)) setOpen(false);
    };
    document.addEventListener("pointerdown", closeIfOutside);
    document.addEventListener("focusin", closeIfOutside);
    return () => {
      document.removeEventListener("pointerdown", closeIfOutside);
      document.removeEventListener("focusin", closeIfOutside);
    };
  }, [open]);
  const onKeyDown = ({ key }: KeyboardEvent) => {
    if (key !== "Escape" || !open) return;
    setOpen(false);
    button.current?.focus();
  };
  return {
    open,
    close: () => setOpen(false),
    container: { ref: container, onKeyDown },
    button: { ref: button, "aria-expanded": open, onClick: () => setOpen(!open) },
  };
}
