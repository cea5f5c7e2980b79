package dev.lockstep.interfaces.api;

import static dev.lockstep.interfaces.api.request.Role.ADMIN;
import static dev.lockstep.interfaces.api.request.Role.ANYBODY;
import static dev.lockstep.interfaces.api.request.Role.READ;
import static dev.lockstep.interfaces.api.request.Role.WRITE;
import static dev.lockstep.interfaces.api.request.Route.Needs.FOLDER;
import static dev.lockstep.interfaces.api.request.Route.Needs.NOTHING;
import static dev.lockstep.interfaces.api.request.Route.Needs.WRITER;

import dev.lockstep.history.query.Changes;
import dev.lockstep.interfaces.api.request.Authorizer;
import dev.lockstep.interfaces.api.request.ClusterAccess;
import dev.lockstep.interfaces.api.request.Fields;
import dev.lockstep.interfaces.api.request.Role;
import dev.lockstep.interfaces.api.request.Route;
import dev.lockstep.interfaces.api.request.Route.GuestRule;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.Queries;
import dev.lockstep.interfaces.node.checks.FolderAccess.Wish;
import dev.lockstep.interfaces.overview.ClusterOverview;
import dev.lockstep.interfaces.overview.EventStream;
import dev.lockstep.interfaces.overview.Trends;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The table of all API routes. It defines who may use each route, and which fields of the response a guest (a
/// local user who is not an administrator) may see. A credential for one directory is refused on every route
/// that is not added with [#addConfined]. Thread-safe.
final class Routes {
    private static final Pattern WITH_PATH = Pattern.compile("(/v1/[a-z]+)(/.*)?");

    private static final GuestRule REFUSED = new GuestRule.Refused();
    private static final GuestRule ALLOWED = allowed("");

    // The response fields that guests may see, in the syntax that the class Fields parses.
    private static final String WRITTEN = "path revision restored";
    private static final String LISTING = """
            path index deleted deletedFiles{path size time node} isWhole
            entries{name type size files revision mode modified node isConflictCopy}""";
    private static final String ENTRY =
            "path type size digest target mode modified owner group revision id changed end";
    private static final String HISTORY = """
            path index current unreached
            revisions{revision what node time type size digest target mode modified from current heldBy gone unfinished}""";
    private static final String CHANGES = """
            index first error code changes{index what path from type size digest mode revision node who time placed rewind
            target modified owner group id changed}""";
    private static final String FOUND = "index found{path type size time isDeleted node}";
    private static final String DELETIONS = "index deletions{index time node path files bytes names}";
    private static final String CONFLICTS = """
            conflicts{copy copyRevision copyNode copyTime copyBytes file fileRevision fileNode fileTime fileBytes}""";
    private static final String IGNORED =
            "path ignored line rule replicated generated problems generatedProblems orderedProblems";
    private static final String TRACE = "stages{node stage ended tookMillis}";
    private static final String SYNCED = "done index absent joining unsettled{} unplaced{node} changing{reason code}";
    private static final String GATHERED = "done index absent older unsettled{}";
    private static final String HOLDER = "path user node since token isSilent";
    private static final String LOCK = "version holder{" + HOLDER + "} isGranted isRecent coveredIndex";
    private static final String MEMBERS = "hasJoined members{node store address votes witness reader version commit}";
    private static final String STATUS = """
            undone{changes files bytes unsent isLarge directory} holders{tooFew isLasting isCounting none goneVersions goneUntil}
            node version commit startedMillis role leader term commitIndex appliedIndex placedIndex snapshotIndex pending
            isFindingMore toPlace placedEntries misfits conflicts entries fileBytes watch watchedDirectories missing
            watchCode haltCode
            olderFolder hasQuorum inSync folder diskBytes freeBytes historyBytes pid receiving{sizeBytes receivedBytes from bytesPerSecond}
            peers{node address matchIndex lag silentMillis} selfCheck{isOn finishedMillis filesLeft repaired}
            history{completeSince deletedSince prunedEarlyBy erasing} mirrors{served limit behind lagMillis}
            disks{folderDisk stateDisk stateFreeBytes reserveBytes isReserveShort isLogPaused}
            databases{lagMillis} builds{node version commit} noLeases catchingUp{files filesTotal bytes bytesTotal secondsLeft}""";
    private static final String CLUSTER = """
            node version commit now folder entries bytes conflicts tooFewHolders isRedundant committed
            history{completeSince deletedSince warnings}
            transfers{bytes from to{node bytes bytesPerSecond secondsLeft}}
            findings{code severity subject title text steps{text command page}}
            verdict{code kind tone node since title when text steps{text command page} warning done total also}
            nodes{node address role votes witness reader halted tone why note answers heard version commit started
            applied placed behind pending toPlace placedEntries entries diskBytes freeBytes historyBytes watching
            watchedDirectories unsupported}""";
    private static final String EVENTS = CLUSTER + " second placed{*} lastMinute{*}";

    private final ServedMirrors mirrors = new ServedMirrors(System::nanoTime);
    private final DashboardFiles dashboard = new DashboardFiles();
    private final List<Route> page = List.of(new Route("GET", "/", ANYBODY, NOTHING, ALLOWED, dashboard::send));
    private final Map<String, List<Route>> byPath = new LinkedHashMap<>();

    Routes(
            Node node,
            ClusterOverview overview,
            EventStream events,
            Trends trends,
            FolderPage own,
            FolderRegistry board,
            HttpsServers servers) {
        Queries queries = node.queries();
        files(
                new HistoryResources(queries.history(), queries.archives(), queries.changes(), queries.usage()),
                new WriteResources(node.editing().edits(), node.editing().uploads()),
                new PathResources(node));
        conflicts(new ConflictResources(node.editing(), queries.history()));
        locks(new LockResources(node.verification().locks()));
        changes(node, overview);
        state(new StateResources(node, overview, events, trends, board, mirrors));
        credentials(new CredentialResources(own.access(), new ClusterAccess(node), servers));
        administration(
                new AdminResources(node, overview),
                new AccessResources(own, board, () -> own.home(node.address().host()), dashboard));
    }

    private void files(HistoryResources reads, WriteResources writes, PathResources paths) {
        addConfined("/v1/files/", "consistency show", asOnDisk(Wish.READ, ""), reads::file);
        add("PUT", "/v1/files/", WRITE, WRITER, asOnDisk(Wish.WRITE, WRITTEN), writes::put);
        add("DELETE", "/v1/files/", WRITE, WRITER, asOnDisk(Wish.DELETE, ""), writes::delete);
        add("GET", "/v1/uploads/", READ, NOTHING, allowed("received"), writes::uploaded);
        add("DELETE", "/v1/uploads/", WRITE, WRITER, ALLOWED, writes::cancel);
        addConfined("/v1/list/", "consistency after limit", asOnDisk(Wish.LIST, LISTING), reads::list);
        add("GET", "/v1/usage/", READ, NOTHING, REFUSED, reads::usage);
        addConfined("/v1/archive/", "consistency name except check", asOnDisk(Wish.LIST, ""), reads::archive);
        add("GET", "/v1/history/", READ, NOTHING, asOnDisk(Wish.READ, HISTORY), reads::log);
        add("POST", "/v1/restore/", WRITE, WRITER, asOnDisk(Wish.RESTORE, WRITTEN), writes::restore);
        add("PUT", "/v1/directories/", WRITE, WRITER, REFUSED, paths::create);
        add("DELETE", "/v1/directories/", WRITE, WRITER, REFUSED, paths::delete);
        add("POST", "/v1/move/", WRITE, WRITER, REFUSED, paths::move);
        add("POST", "/v1/copy/", WRITE, WRITER, REFUSED, paths::copy);
    }

    private void conflicts(ConflictResources conflicts) {
        add("GET", "/v1/conflicts", READ, NOTHING, allowed(CONFLICTS), conflicts::list);
        add("GET", "/v1/conflicts/merge", READ, NOTHING, REFUSED, conflicts::preview);
        add("POST", "/v1/conflicts/settle", WRITE, WRITER, REFUSED, conflicts::settle);
    }

    private void locks(LockResources locks) {
        add("GET", "/v1/locks", READ, NOTHING, allowed("locks{" + HOLDER + "}"), locks::list);
        add("GET", "/v1/locks/", READ, NOTHING, asOnDisk(Wish.WRITE, LOCK), locks::show);
        add("POST", "/v1/locks/", WRITE, WRITER, allowed(LOCK + " done unsettled{}"), locks::change);
    }

    private void changes(Node node, ClusterOverview overview) {
        ChangeResources changes = new ChangeResources(node, mirrors);
        TreeResources tree = new TreeResources(node, mirrors);
        Changes committed = node.queries().changes();
        JournalResources journal = new JournalResources(committed);
        RewindResources rewinds =
                new RewindResources(node.editing().rewinder(), node.firstImport(), committed, overview);
        EraseResources erasures = new EraseResources(node.editing().eraser(), committed);
        SearchResources search = new SearchResources(node);
        addConfined(
                "/v1/changes/",
                "consistency since last agreed limit wait",
                asOnDisk(Wish.LIST, CHANGES),
                changes::changes);
        addConfined("/v1/entries/", "consistency at end", asOnDisk(Wish.LIST, ENTRY), tree::entries);
        addConfined("/v1/contents/", "digest at check ids", REFUSED, tree::content);
        add("GET", "/v1/placed/", READ, NOTHING, ALLOWED, new PlacedResource(node)::placed);
        add("GET", "/v1/journal/", READ, NOTHING, asOnDisk(Wish.LIST, CHANGES), journal::journal);
        add("GET", "/v1/timeline/", READ, NOTHING, REFUSED, journal::timeline);
        add("GET", "/v1/search", READ, NOTHING, asOnDisk(Wish.LIST, FOUND), search::search);
        add("GET", "/v1/deleted/", READ, NOTHING, asOnDisk(Wish.LIST, DELETIONS), search::deleted);
        add("POST", "/v1/rewind/", WRITE, WRITER, REFUSED, rewinds::rewind);
        add("POST", "/v1/erase/", ADMIN, WRITER, REFUSED, erasures::erase);
    }

    private void state(StateResources state) {
        add("GET", "/healthz", ANYBODY, NOTHING, ALLOWED, state::health);
        add("GET", "/readyz", ANYBODY, NOTHING, ALLOWED, state::ready);
        add("GET", "/metrics", READ, NOTHING, ALLOWED, state::metrics);
        add("GET", "/v1/status", READ, NOTHING, allowed(STATUS), state::status);
        add("GET", "/v1/cluster", READ, NOTHING, allowed(CLUSTER), state::cluster);
        add("GET", "/v1/events", READ, NOTHING, allowed(EVENTS), state::events);
        add(
                "GET",
                "/v1/trends",
                READ,
                NOTHING,
                allowed("firstMinute changes sentBytes lag historyBytes"),
                state::trends);
        add("GET", "/v1/members", READ, NOTHING, allowed(MEMBERS), state::members);
        add("GET", "/v1/me/", READ, NOTHING, allowed("name role mayAdd readOnly"), state::me);
        add("GET", "/v1/room", READ, NOTHING, REFUSED, state::room);
        add("GET", "/v1/tree", READ, NOTHING, REFUSED, state::tree);
        add("GET", "/v1/trace/", READ, NOTHING, asOnDisk(Wish.READ, TRACE), state::trace);
        add("GET", "/v1/state/", READ, NOTHING, asOnDisk(Wish.READ, "path servers{node state advice}"), state::path);
        add("GET", "/v1/ignored/", READ, NOTHING, asOnDisk(Wish.READ, IGNORED), state::ignored);
    }

    private void administration(AdminResources admin, AccessResources access) {
        add("POST", "/v1/sync", WRITE, FOLDER, allowed(SYNCED), admin::sync);
        add("POST", "/v1/gather/", WRITE, FOLDER, allowed(GATHERED), admin::gather);
        add("POST", "/v1/verify", ADMIN, FOLDER, REFUSED, admin::verify);
        add("POST", "/v1/forget/", ADMIN, WRITER, REFUSED, admin::forget);
        add("POST", "/v1/disks/", ADMIN, FOLDER, REFUSED, admin::acceptDisk);
        add("POST", "/v1/deletions/restore", ADMIN, FOLDER, REFUSED, admin::restoreMissing);
        add("POST", "/v1/deletions/resume", ADMIN, FOLDER, REFUSED, admin::resumeDeletions);
        add("POST", "/v1/deletions/rollback", ADMIN, FOLDER, REFUSED, admin::rollBack);
        add("POST", "/v1/members/invite", ADMIN, NOTHING, REFUSED, admin::invite);
        add("POST", "/v1/members/remove", ADMIN, NOTHING, REFUSED, admin::remove);
        add("POST", "/v1/members/replace", ADMIN, NOTHING, REFUSED, admin::replace);
        add("POST", "/v1/members/renew", ADMIN, NOTHING, REFUSED, admin::renewKey);
        add("POST", "/v1/members/transfer-vote", ADMIN, NOTHING, REFUSED, admin::transferVote);
        add("POST", "/v1/members/prepare-loss", ADMIN, NOTHING, REFUSED, admin::prepareLoss);
        add("POST", "/v1/members/address", ADMIN, NOTHING, REFUSED, admin::address);
        add("POST", "/v1/leader/transfer", ADMIN, NOTHING, REFUSED, admin::transferLeadership);
        add("POST", "/v1/leader/pin", ADMIN, NOTHING, REFUSED, admin::pinLeader);
        add("POST", "/v1/leader/unpin", ADMIN, NOTHING, REFUSED, admin::unpinLeader);
        add("GET", "/v1/owners", READ, NOTHING, allowed("owners"), admin::owners);
        add("POST", "/v1/owners/numbers", ADMIN, WRITER, REFUSED, admin::useOwnerNumbers);
        add("POST", "/v1/reload", ADMIN, NOTHING, REFUSED, admin::reload);
        add("POST", "/v1/lines", ADMIN, NOTHING, REFUSED, admin::measureLinks);
        add("POST", "/v1/hooks", ADMIN, NOTHING, REFUSED, admin::hooks);
        add("POST", "/v1/access/link", ADMIN, NOTHING, REFUSED, access::link);
        add("GET", "/v1/folders", READ, NOTHING, allowed("folders{folder url isOwn}"), access::folders);
        add("GET", Authorizer.SIGN_IN, ANYBODY, NOTHING, ALLOWED, access::signIn);
    }

    private void credentials(CredentialResources credentials) {
        add("GET", "/v1/access", READ, NOTHING, REFUSED, credentials::list);
        add("POST", "/v1/access/add", ADMIN, NOTHING, REFUSED, credentials::add);
        add("POST", "/v1/access/add-everywhere", ADMIN, NOTHING, REFUSED, credentials::addEverywhere);
        add("POST", "/v1/access/remove", ADMIN, NOTHING, REFUSED, credentials::remove);
    }

    private static GuestRule allowed(String fields) {
        return new GuestRule.Allowed(Fields.of(fields));
    }

    private static GuestRule asOnDisk(Wish wish, String fields) {
        return new GuestRule.AsOnDisk(wish, Fields.of(fields));
    }

    private void add(
            String method, String path, Role role, Route.Needs needs, GuestRule guests, Route.Handler handler) {
        byPath.computeIfAbsent(path, _ -> new ArrayList<>()).add(new Route(method, path, role, needs, guests, handler));
    }

    /// Adds a `GET` route that a credential for one directory may use, for the paths in that directory.
    ///
    /// @param parameters the query parameters that cannot reveal anything from outside the path. For example,
    ///     `revision` could select a version from before the file was moved into the directory
    private void addConfined(String path, String parameters, GuestRule guests, Route.Handler handler) {
        byPath.computeIfAbsent(path, _ -> new ArrayList<>())
                .add(new Route(
                        "GET", path, READ, NOTHING, guests, handler, Optional.of(Set.of(parameters.split(" ")))));
    }

    ServedMirrors mirrors() {
        return mirrors;
    }

    /// Returns all API routes. The static files of the dashboard are not included.
    List<Route> all() {
        return byPath.values().stream().flatMap(List::stream).toList();
    }

    /// Returns the routes for a URI, with one route for each method. The list is empty if the resource does not
    /// exist.
    List<Route> at(String uri) throws IOException {
        List<Route> named = byPath.get(uri);
        if (named != null) {
            return named;
        }
        Matcher withPath = WITH_PATH.matcher(uri);
        if (withPath.matches()) {
            return byPath.getOrDefault(withPath.group(1) + "/", List.of());
        }
        return dashboard.has(uri) ? page : List.of();
    }
}
