#!/bin/sh
# Activates the saved Wi-Fi profiles again on adapters that are disconnected.
#
# NetworkManager takes a failed handshake for a wrong password. With nobody to ask for a new one, it stops connecting that
# profile until the next boot. A router that is still starting after a power cut is enough to cause this.
set -u
export LC_ALL=C

# Higher priorities first, as NetworkManager would try them. nmcli itself lists profiles by name.
inactive_profiles() {
  nmcli --get-values AUTOCONNECT-PRIORITY,UUID,TYPE,AUTOCONNECT,ACTIVE connection show |
    sed -n 's/:802-11-wireless:yes:no$//p' | sort --stable --numeric-sort --reverse | cut -d : -f 2
}

for device in $(nmcli --get-values DEVICE,TYPE,STATE device status | sed -n 's/:wifi:disconnected$//p'); do
  # `nmcli device disconnect` turns this off: the user wants the adapter to stay disconnected.
  [ "$(nmcli --get-values GENERAL.AUTOCONNECT device show "$device")" = yes ] || continue
  for profile in $(inactive_profiles); do
    # NetworkManager logs why an attempt failed.
    if nmcli --wait 45 connection up uuid "$profile" ifname "$device" > /dev/null 2>&1; then break; fi
  done
done
