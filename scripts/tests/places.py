#!/usr/bin/env python3
"""Tests that `lockstep place` never makes private files readable, and never deletes files without confirmation.

The script also tests other commands that need only one node. Run it as root. It uses its own mount namespace and its
own /etc/fstab.
"""

import json
import os
import select
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
from lone_node import API, PORT, PROGRAM, lockstep, run_all, running, write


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
        assert status == 1 and f"home{number} deny some users access" in said and "--open" in said, said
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


def files_only_here_are_not_replicated_unasked() -> None:
    write("shared/enabled/sub/shop", "shop")
    for name in ("default", "sub/a;b +c", "cache/page"):
        write(f"own/enabled/{name}", "own")
    status, said = place("own/enabled", "--yes")
    assert status == 1 and "enabled/default" in said and "enabled/sub/a;b +c" in said and "--ours" in said, said
    assert "cache" not in said and in_cluster("enabled") == ["sub"] and not os.path.exists("own/enabled/sub/shop"), said
    assert place("own/enabled", "--ours")[0] == 0 and in_cluster("enabled") == ["default", "sub"]


def theirs_keeps_local_files_out_of_an_empty_directory() -> None:
    os.mkdir("shared/bare")
    write("own/bare/default", "own")
    assert place("own/bare")[0] == 1
    status, said = place("own/bare", "--theirs")
    assert status == 0 and in_cluster("bare") == [] and sh("cat own/bare.before-lockstep/default") == "own", said


def empty_directory_of_a_private_folder_is_not_opened() -> None:
    sh("mkdir shared/later; chmod 700 shared")
    status, said = place("own/later")
    sh("chmod 755 shared")
    assert status == 1 and "shared deny some users access" in said, said


def names_in_a_refusal_are_text():
    write("shared/up/\x1b[31mred\nline", "one")
    write("own/up/\x1b[31mred\nline", "two")
    status, said = place("own/up")
    assert status == 1 and r"\x1b[31mred\x0aline" in said, said


def place_is_not_moved():
    write("own/fixed/file", "text")
    assert place("own/fixed")[0] == 0
    said = sh(f"""curl -s --noproxy '*' -H 'Content-Type: application/json' -d '{{"to": "other"}}' {API}/v1/move/fixed""")
    assert "fixed is a mount point on this server" in said, said


def ask(path, *options):
    return subprocess.check_output(["curl", "-s", "--noproxy", "*", *options, f"{API}/v1/{path}"], text=True)


def settle():
    ask("sync", "-H", "Content-Type: application/json", "-d", '{"scan": true}')


def in_cluster(directory):
    settle()
    return [entry["name"] for entry in json.loads(ask(f"list/{directory}"))["entries"]]


def placed(name):
    write(f"own/{name}/shop", "shop")
    write(f"own/{name}/sub/blog", "blog")
    sh(f"chown games:games own/{name}/shop; chmod 640 own/{name}/shop")
    status, said = lockstep("place", f"own/{name}")
    assert status == 0, said
    return os.path.realpath(f"own/{name}")


def joining(name, *options, wrapper=()):
    invitation = lockstep("invite")[1].split("lockstep ")[-1].split()[:3]
    addresses = ["--listen", f"127.0.0.1:{PORT + 2}", "--http", f"127.0.0.1:{PORT + 3}"]
    return subprocess.Popen([*wrapper, PROGRAM, *invitation, "--folder", name, "--id", name, *addresses, *options], text=True,
                            stdin=subprocess.DEVNULL, stderr=subprocess.PIPE,
                            env={**os.environ, "LOCKSTEP_CONFIG": os.path.abspath(f"{name}.toml")})


def new_server_is_offered_the_places() -> None:
    """The new server has its own mount namespace and /etc/fstab, and sees the directory `apart` as empty."""
    odd = os.path.realpath("apart/it's $(touch ran) \x1b[31m\n\u202e")
    write(f"{odd}/file", "text")
    assert place(odd, "--as=-odd name")[0] == 0
    server = ["unshare", "--mount", "sh", "-ec", """mount -t tmpfs none apart; mkdir etc; mount -t tmpfs none etc; mkdir etc/u etc/w
              mount -t overlay -o lowerdir=/etc,upperdir=etc/u,workdir=etc/w overlay /etc; : >/etc/fstab; exec "$@" """, "sh"]
    with joining("offered", "--reader", "--writes", wrapper=server) as new:
        def there(command: str) -> subprocess.CompletedProcess[str]:
            script = f'cd "$1"; sudo() {{ shift; "$0" "$@"; }}; {command}'
            return subprocess.run(["nsenter", "--mount", f"--target={new.pid}", "bash", "-c", script, PROGRAM, os.getcwd()],
                                  env={**os.environ, "LOCKSTEP_CONFIG": os.path.abspath("offered.toml")}, capture_output=True, text=True)
        try:
            assert any("done:" in line for line in new.stderr), "the new node has ended"
            offer = next(line for line in new.stderr if line.startswith("lockstep: "))
            command = offer.partition("to add it on this server, run: ")[2]
            assert command and offer[:-1].isprintable(), offer
            listed, checked = there("sudo lockstep place"), there("sudo lockstep doctor")
            assert listed.stdout == "" and offer in listed.stderr, listed
            assert checked.returncode == 0 and command in checked.stdout, checked
            assert there("ls apart").stdout == ""
            typed = there(command)
            assert typed.returncode == 0 and there("cat apart/*/file").stdout == "text" and not os.path.exists("ran"), typed
            assert "to add it" not in there("sudo lockstep place").stderr
        finally:
            new.terminate()
            new.communicate()
    for ending in (("members", "remove", "offered"), ("place", "--remove", odd)):
        status, said = lockstep(*ending)
        assert status == 0, said


def loose():
    return [one["directory"] for one in json.loads(ask("status")).get("loosePlaces", [])]


def directory_made_anew_is_reported_and_mended():
    own = placed("sites")
    sh(f"mv {own} {own}.old; mkdir {own}; echo news >{own}/news")
    ask("files/sites/late", "-X", "PUT", "-d", "late")
    for command, code in (("status", 8), ("doctor", 1)):
        status, said = lockstep(command, "--check")
        assert status == code and f"lockstep place {own}\n" in said, said
    status, said = lockstep("place", own)
    assert status == 1 and "sites/news" in said, said
    status, said = lockstep("place", own, "--ours")
    assert status == 0, said
    assert in_cluster("sites") == ["late", "news", "shop", "sub"] and loose() == []
    assert sh(f"stat -c '%U %a' {own}/shop; cat {own}/sub/blog {own}.old/shop") == "games 640\nblogshop"
    assert sh("grep -c /shared/sites /proc/self/mounts") == "1"


def purged_directory_is_reported_and_mended():
    own = placed("purged")
    sh(f"rm -r {own}")
    assert in_cluster("purged") == [] and loose() == [own]
    ask("files/purged/late", "-X", "PUT", "-d", "late")
    status, said = lockstep("place", own)
    assert status == 0, said
    assert in_cluster("purged") == ["late"] and sh(f"cat {own}/late") == "late" and loose() == []


def unmounted_place_is_mounted_again_without_a_question():
    own = placed("unmounted")
    with joining("other", "--reader", "--writes") as other:
        try:
            assert any("done:" in line for line in other.stderr), "the other node has ended"
            sh("umount -l shared/unmounted")
            write("other/unmounted/new/late", "late")
            assert lockstep("sync", "--api", f"127.0.0.1:{PORT + 3}")[0] == 0
        finally:
            other.terminate()
            other.communicate()
    assert loose() == [own]
    status, said = lockstep("place", own)
    assert status == 0, said
    assert in_cluster("unmounted") == ["new", "shop", "sub"] and sh(f"cat {own}/new/late") == "late"


def files_that_this_server_has_lost_are_not_deleted_unasked():
    own = placed("booted")
    sh(f"umount -l shared/booted; mv {own} {own}.old; mkdir {own}; cp -a {own}.old/shop {own}")
    for boot, options in (("true", ["--remove"]), ("true", []), (f"mount --bind {own} shared/booted", [])):
        sh(boot)
        status, said = lockstep("place", own, *options)
        assert status == 1 and "booted/sub/blog" in said and "--yes" in said, said
        assert in_cluster("booted") == ["shop", "sub"]
    write(f"{own}/shop", "changed")
    write(f"{own}/default", "own")
    status, said = lockstep("place", own, "--yes")
    assert status == 1 and "booted/default" in said and in_cluster("booted") == ["shop", "sub"], said
    status, said = lockstep("place", own, "--yes", "--theirs")
    assert status == 0 and "booted/sub/blog" in said, said
    assert in_cluster("booted") == ["shop"] and ask("files/booted/shop") == "changed"


def loose_place_is_removed_with_the_files_of_the_cluster():
    own = placed("ended")
    sh(f"mv {own} {own}.old; mkdir {own}")
    status, said = lockstep("place", "--remove", own)
    assert status == 0, said
    assert in_cluster("ended") == ["shop", "sub"] and "/shared/ended" not in sh("cat /proc/self/mounts /etc/fstab")


def node_without_leases_says_so():
    assert sh("cat started").count("--cap-add LEASE") == 1
    assert "CAP_LEASE" in json.loads(ask("status"))["noLeases"]
    for command in ("status", "doctor"):
        status, said = lockstep(command, "--check")
        assert status == 0 and "--cap-add LEASE" in said, said


def preview_of_a_join_counts_ignored_files_apart():
    write("shared/.lockstepignore", ".env\ncache/\n")
    for name in (".env", "cache/page", "mine"):
        write(f"newcomer/{name}", "own")
    settle()
    with joining("newcomer", "--theirs") as newcomer:
        said = newcomer.stderr.read()
    assert " 1  only here" in said and " 3  ignored" in said, said


def place_is_removed_after_the_program_was_purged():
    """This case stops the node, so it has to run last."""
    own = placed("left")
    node = os.pidfd_open(json.loads(ask("status"))["pid"])
    signal.pidfd_send_signal(node, signal.SIGTERM)
    select.select([node], [], [])
    os.remove("lockstep.toml")
    status, said = lockstep("place", "--remove", own)
    assert status == 0, said
    assert "/shared/left" not in sh("cat /proc/self/mounts /etc/fstab")
    assert sh(f"cat shared/left/shop; rm -r shared/left; cat {own}/shop") == "shopshop"


def main():
    if sys.argv[1:] != ["apart"]:
        os.execvp("unshare", ["unshare", "--mount", "--propagation", "private", sys.argv[0], "apart"])
    with running("setpriv", "--bounding-set=-lease,-setuid") as home:
        sh(f"mkdir upper work; mount -t overlay -o lowerdir=/etc,upperdir={home}/upper,workdir={home}/work overlay /etc")
        try:
            run_all(node_without_leases_says_so, preview_of_a_join_counts_ignored_files_apart, new_server_is_offered_the_places,
                    closed_parent_is_refused, lists_of_the_cluster_stay, side_that_wins_opens_nothing_of_the_other,
                    files_only_here_are_not_replicated_unasked, theirs_keeps_local_files_out_of_an_empty_directory,
                    empty_directory_of_a_private_folder_is_not_opened,
                    names_in_a_refusal_are_text, place_is_not_moved, directory_made_anew_is_reported_and_mended,
                    purged_directory_is_reported_and_mended, unmounted_place_is_mounted_again_without_a_question,
                    files_that_this_server_has_lost_are_not_deleted_unasked,
                    loose_place_is_removed_with_the_files_of_the_cluster, place_is_removed_after_the_program_was_purged)
        finally:
            sh(f"grep -o ' {home}/shared/[^ ]*' /proc/self/mounts | xargs -r umount -l; umount -l /etc")


if __name__ == "__main__":
    main()
