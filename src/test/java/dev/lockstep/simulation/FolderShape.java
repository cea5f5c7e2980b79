package dev.lockstep.simulation;

import java.util.Random;

/// Generates realistic directory trees of several kinds. Both the simulator and the tests with real node
/// processes use these trees.
public enum FolderShape {
    /// A photo album with one directory per event. Each photograph also has a thumbnail and a medium-sized copy.
    PHOTO_ALBUM {
        @Override
        void draw(TreeGenerator tree) {
            String event = (2005 + tree.number(20)) + "/" + tree.title("");
            int first = tree.number(9_000);
            for (int i = tree.entries(60); i > 0 && !tree.isFull(); i--) {
                String name = "IMG_%04d.JPG".formatted(first + i);
                tree.file(event + "/.thumbnails/" + name, tree.size(20_000, 0.4));
                tree.file(event + "/.medium/" + name, tree.size(140_000, 0.4));
                tree.file(event + "/" + name, tree.size(3_000_000, 0.5));
            }
        }
    },

    /// The files of a content management system: plug-ins, a cache, and uploaded pictures in several sizes.
    WEBSITE {
        @Override
        void draw(TreeGenerator tree) {
            String month = "uploads/2024/%02d/".formatted(1 + tree.number(12));
            for (int i = tree.entries(12); i > 0 && !tree.isFull(); i--) {
                String picture = month + tree.title("-1024x768.jpg").replace("-1024x768.jpg", "");
                tree.file(picture + ".jpg", tree.size(700_000, 1));
                tree.file(picture + "-1024x768.jpg", tree.size(110_000, 0.5));
                tree.file(picture + "-300x225.jpg", tree.size(22_000, 0.4));
                tree.file(picture + "-150x150.jpg", tree.size(9_000, 0.4));
            }
            String plugin = "plugins/" + tree.word() + "/";
            for (int i = tree.entries(15); i > 0; i--) {
                tree.file(plugin + "includes/class-" + tree.word() + ".php", tree.size(6_000, 1.3));
            }
            for (int i = tree.entries(8); i > 0; i--) {
                String page = "cache/" + tree.hex(2) + "/" + tree.hex(30);
                tree.file(page + ".html", tree.size(25_000, 0.5), page + ".tmp");
            }
        }
    },

    NODE_MODULES {
        @Override
        void draw(TreeGenerator tree) {
            String module = (tree.chance(4) ? "@" + tree.word() + "/" : "") + tree.word() + "/";
            for (int depth = tree.chance(4) ? tree.number(5) : 0; depth > 0; depth--) {
                module += "node_modules/" + tree.word() + "/";
            }
            tree.file(module + "package.json", tree.size(1_500, 0.5));
            tree.file(module + "LICENSE", 1_072);
            tree.file(module + "README.md", tree.size(5_000, 1));
            for (int i = tree.entries(8); i > 0; i--) {
                String name = module + (tree.chance(3) ? "dist/esm/" : "lib/") + tree.word();
                tree.file(name + ".js", tree.size(2_500, 1.5));
                tree.file(name + (tree.chance(3) ? ".js.map" : ".d.ts"), tree.size(4_000, 1.7));
            }
        }
    },

    /// A maildir. Each mail is written in `tmp`, moved to `new` on delivery, and moved to `cur` when it is read.
    MAIL_DIRECTORY {
        @Override
        void draw(TreeGenerator tree) {
            String box = tree.chance(3) ? "" : "." + tree.word() + "/";
            for (String part : new String[] {"tmp", "new", "cur"}) {
                tree.directory(box + part);
            }
            for (int i = tree.entries(60); i > 0 && !tree.isFull(); i--) {
                String mail = "%d.M%dP%d.mx1".formatted(1_700_000_000 + i, tree.number(1_000_000), tree.number(30_000));
                long size = tree.size(9_000, 1.6);
                if (tree.chance(4)) {
                    tree.file(box + "new/" + mail, size, box + "tmp/" + mail);
                } else {
                    tree.file(box + "cur/" + mail + ":2,S", size, box + "tmp/" + mail, box + "new/" + mail);
                }
            }
        }
    },

    /// A Git checkout with deep directories of small source files, loose objects and pack files.
    SOURCE_TREE {
        @Override
        void draw(TreeGenerator tree) {
            String sources = "src/main/java/org/" + tree.word() + "/" + tree.word() + "/";
            for (int i = tree.entries(10); i > 0; i--) {
                tree.file(sources + tree.word() + ".java", tree.size(4_000, 1.2));
            }
            for (int i = tree.entries(30); i > 0; i--) {
                String part = ".git/objects/" + tree.hex(2) + "/";
                tree.file(part + tree.hex(38), tree.size(700, 1.6), part + "tmp_obj_" + tree.hex(6));
            }
            String pack = ".git/objects/pack/pack-" + tree.hex(40);
            tree.file(pack + ".pack", tree.size(900_000, 2), ".git/objects/pack/tmp_pack_" + tree.hex(6));
            tree.file(pack + ".idx", tree.size(40_000, 1.5), ".git/objects/pack/tmp_idx_" + tree.hex(6));
            tree.directory(".git/refs/tags");
            tree.file(".git/refs/heads/" + tree.word(), 41, ".git/refs/heads/main.lock");
            tree.file(".git/index", tree.size(30_000, 1), ".git/index.lock");
        }
    },

    OFFICE_SHARE {
        @Override
        void draw(TreeGenerator tree) {
            StringBuilder directory = new StringBuilder(tree.title("/"));
            for (int depth = tree.number(5); depth > 0; depth--) {
                directory.append(tree.title("")).append('/');
            }
            for (int i = tree.entries(9); i > 0; i--) {
                switch (tree.number(5)) {
                    case 0 -> tree.file(directory + tree.title(".xlsx"), tree.size(25_000, 1.4));
                    case 1 -> tree.file(directory + tree.title(".pdf"), tree.size(250_000, 1.5));
                    case 2 -> tree.file(directory + tree.title(".pptx"), tree.size(2_000_000, 1.3));
                    case 3 -> tree.file(directory + tree.title(".txt"), tree.size(900, 1.5));
                    default -> tree.file(directory + tree.title(".docx"), tree.size(40_000, 1.2));
                }
            }
        }
    },

    /// A package mirror. Packages are grouped by their first letter. There is also a package index, and a flat
    /// directory with one small file per package.
    PACKAGE_MIRROR {
        @Override
        void draw(TreeGenerator tree) {
            for (int i = tree.entries(10); i > 0 && !tree.isFull(); i--) {
                String name = tree.word();
                String directory = "pool/main/" + name.charAt(0) + "/" + name + "/";
                String file = name + "_" + tree.number(9) + "." + tree.number(30) + "-1_amd64.deb";
                tree.file(directory + file, tree.size(80_000, 1.9), directory + "." + file + "." + tree.hex(6));
                tree.file("info/" + name + ".json", tree.size(1_800, 0.8));
            }
            tree.file("dists/stable/main/Packages.gz", tree.size(1_200_000, 1));
        }
    };

    /// Adds another group of files to the generated tree. This method is called repeatedly until the tree is
    /// full.
    abstract void draw(TreeGenerator tree);

    /// Generates the tree for a seed.
    ///
    /// @param filesMax the number of files to generate. The tree has fewer files if they would exceed `bytesMax`
    public FolderTree tree(long seed, int filesMax, long bytesMax) {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L + name().hashCode());
        TreeGenerator drawing = new TreeGenerator(random, filesMax, bytesMax);
        while (!drawing.isFull()) {
            draw(drawing);
        }
        return drawing.tree();
    }
}
