#!/usr/bin/env python3
"""Tries that `lockstep place` opens no file that was closed. As root; it has mounts and an /etc/fstab of its own."""

import os
import subprocess
import sys

sys.dont_write_bytecode = True
from lone_node import API, lockstep, run_all, running, write


def sh(script):
    return subprocess.check_output(["sh", "-ec", script], text=True).strip()


def may_read(user, group, path):
    return subprocess.run(["cat", path], user=user, group=group, extra_groups=[], capture_output=True).returncode == 0


def place(path, *options):
    assert lockstep("sync")[0] == 0
    return lockstep("place", path, *options)


def closed_parent_is_refused():
    for number, closing in enumerate(("chmod 700", "setfacl -m u:nobody:-")):
        write(f"home{number}/letters{number}/one", "private")
        sh(f"{closing} home{number}")
        status, said = place(f"home{number}/letters{number}")
        assert status == 1 and f"home{number} keeps users out" in said and "--open" in said, said
        assert not os.path.exists(f"shared/letters{number}")
    sh("chmod 700 home0/letters0")
    assert place("home0/letters0")[0] == 0 and not may_read("nobody", "nogroup", "shared/letters0/one")
    assert place("home1/letters1", "--open")[0] == 0 and may_read("nobody", "nogroup", "shared/letters1/one")


def lists_of_the_cluster_stay():
    for top in ("shared", "own"):
        write(f"{top}/pay/team/equal", "pay")
    write("shared/pay/team/only", "pay")
    write("shared/pay/plain", "pay")
    sh("""chown -R daemon:nogroup shared/pay own/pay
          chmod 600 shared/pay/team/* own/pay/team/equal; chmod 640 shared/pay/plain
          setfacl -m u:games:rw shared/pay/team/*; setfacl -m d:u:games:r shared/pay/team
          setfacl -m d:u:games:r own/pay""")
    before = sh("cd shared; find pay | sort | xargs getfacl")
    status, said = place("own/pay")
    assert status == 0, said
    assert not may_read("nobody", "nogroup", "shared/pay/team/equal")
    assert sh("cd own; find pay | sort | xargs getfacl") == before


def side_that_wins_opens_nothing_of_the_other():
    write("shared/keys/sub/common", "all")
    write("own/keys/sub/secret", "only here")
    sh("chmod 700 own/keys/sub")
    status, said = place("own/keys")
    assert status == 1 and "own/keys/sub" in said, said
    write("shared/plans/equal", "plan")
    write("own/plans/equal", "plan")
    sh("setfacl -m u:nobody:- shared/plans/equal")
    status, said = place("own/plans", "--ours")
    assert status == 1 and "shared/plans/equal" in said, said


def names_in_a_refusal_are_text():
    write("shared/up/\x1b[31mred\nline", "one")
    write("own/up/\x1b[31mred\nline", "two")
    status, said = place("own/up")
    assert status == 1 and r"\x1b[31mred\x0aline" in said, said


def place_is_not_moved():
    write("own/fixed/file", "text")
    assert place("own/fixed")[0] == 0
    said = sh(f"""curl -s --noproxy '*' -H 'Content-Type: application/json' -d '{{"to": "other"}}' {API}/v1/move/fixed""")
    assert "fixed is a place" in said, said


def main():
    if sys.argv[1:] != ["apart"]:
        os.execvp("unshare", ["unshare", "--mount", "--propagation", "private", sys.argv[0], "apart"])
    with running() as home:
        sh(f"mkdir upper work; mount -t overlay -o lowerdir=/etc,upperdir={home}/upper,workdir={home}/work overlay /etc")
        try:
            run_all(closed_parent_is_refused, lists_of_the_cluster_stay, side_that_wins_opens_nothing_of_the_other,
                    names_in_a_refusal_are_text, place_is_not_moved)
        finally:
            sh(f"grep -o ' {home}/shared/[^ ]*' /proc/self/mounts | xargs -r umount -l; umount -l /etc")


if __name__ == "__main__":
    main()
